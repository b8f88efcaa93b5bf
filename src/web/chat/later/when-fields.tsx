import type { JSX } from 'preact';
import { useLayoutEffect, useRef } from 'preact/hooks';
import { WEEKDAYS, type Repeat, type Weekday } from '../../../chat/text/later.ts';
import { timeText } from '../account/schedules.tsx';
import { dayName, formatTime } from '../i18n/dates.ts';
import { formatList, locale, say } from '../i18n/say.ts';
import { PRESETS, type When } from '../model/when.ts';
import { RadioGroup } from '../ui/dialog-parts.tsx';
import { InputField } from '../ui/elements.tsx';

/** The year 2001 began on a Monday. */
const weekdayName = (day: Weekday): string =>
  new Date(2001, 0, 1 + WEEKDAYS.indexOf(day)).toLocaleDateString(locale, { weekday: 'short' });

export const repeatText = ({ days, time, zone }: Repeat): string =>
  say('repeatsOn', { days: formatList(days.map(weekdayName)), time: timeText(time), zone });

interface WhenFieldsProps {
  readonly when: When;
  readonly mayRepeat: boolean;
  readonly onChange: (when: When) => void;
}

/** The choice of the typed time, of a suggested one, of any other, or of a weekly repeat. */
export function WhenFields({ when, mayRepeat, onChange }: WhenFieldsProps): JSX.Element {
  const { choice, typed, custom, repeat } = when;
  const changeRepeat = (change: Partial<Repeat>): void =>
    onChange({ ...when, repeat: { ...repeat, ...change } });
  const toggle = (day: Weekday): void =>
    changeRepeat({ days: WEEKDAYS.filter((it) => repeat.days.includes(it) !== (it === day)) });

  // On a phone, the fields that a choice adds push the dialog's button off the screen.
  const previous = useRef(choice);
  useLayoutEffect(() => {
    if (choice !== previous.current && (choice === 'customTime' || choice === 'repeatWeekly'))
      document.querySelector('.timer .form-actions')?.scrollIntoView({ block: 'nearest' });
    previous.current = choice;
  }, [choice]);

  const options = (Object.keys(PRESETS) as (keyof typeof PRESETS)[]).map((key): [When['choice'], string] => [
    key,
    say(key, { time: formatTime(PRESETS[key](new Date()).toISOString()) }),
  ]);
  if (typed !== null) options.unshift(['typedTime', `${dayName(typed)}, ${formatTime(typed)}`]);
  options.push(['customTime', say('customTime')]);
  if (mayRepeat) options.push(['repeatWeekly', say('repeatWeekly')]);

  return (
    <>
      <RadioGroup
        legend={say('when')}
        chosen={choice}
        options={options}
        onChoose={(it) => onChange({ ...when, choice: it })}
      />
      {choice === 'customTime' && (
        <InputField
          label={say('dateAndTime')}
          type="datetime-local"
          max="9999-12-31T23:59"
          value={custom}
          onText={(it) => onChange({ ...when, custom: it })}
        />
      )}
      {choice === 'repeatWeekly' && (
        <>
          <div class="weekdays" role="group" aria-label={say('weekdays')}>
            {WEEKDAYS.map((day) => (
              <label key={day} class="check">
                <input type="checkbox" checked={repeat.days.includes(day)} onChange={() => toggle(day)} />
                {weekdayName(day)}
              </label>
            ))}
          </div>
          <InputField
            label={say('timeInZone', { zone: repeat.zone })}
            type="time"
            value={repeat.time}
            onText={(time) => changeRepeat({ time })}
          />
        </>
      )}
    </>
  );
}
