/*
 * Generates messages from Slack's and Mattermost's documented shapes, and records what those chats display of
 * them. Each string is unique, so the record needs no reader of messages, and shares nothing with ours.
 */

import type * as Slack from '@slack/web-api';

/** Signs that mean something in one of the markups, but not in plain text. */
const SIGNS = [
  ' ',
  ' *a* ',
  ' _a_ ',
  ' `a` ',
  ' | ',
  '\\|',
  '\n',
  '\n# ',
  ' @all ',
  ' <!here> ',
  ' <@bob> ',
  ' &amp; ',
  ' [a] ',
  ') ',
  ' 日本 ',
];

/** A maker for each type of a union, so that a type that Slack adds fails to compile. */
type Makers<Union extends { type: string }> = {
  [Type in Union['type']]: () => Omit<Extract<Union, { type: Type }>, 'type'>;
};
type Control = Slack.ActionsBlockElement | Slack.InputBlockElement | Slack.ContextActionsBlockElement;

/** Fills the fields that are never displayed. */
export const HIDDEN = 'hidden';

export class DisplayedBody {
  readonly strings: string[] = [];
  readonly urls: string[] = [];
  /** The cells of each row in a table. */
  readonly rows: (readonly string[])[] = [];
  /** The types that could have been chosen, and whether they were. */
  readonly types = new Map<string, boolean>();
  readonly #below: (limit: number) => number;

  /** @param below returns a random whole number below its argument. */
  constructor(below: (limit: number) => number) {
    this.#below = below;
  }

  /** A text with the markup that Slack's and Markdown's readers both hide. */
  marked(): string {
    return this.#oneOf([
      () => this.#word(),
      () => `*${this.#word()}* _${this.#word()}_ \`${this.#word()}\``,
      () => `${this.#word()}\n\`\`\`\n${this.#word()}\n\`\`\``,
      () => `> ${this.#word()}\n${this.#word()} | ${this.#word()}`,
      () => `${this.#word()} ${this.#url()}`,
    ])();
  }

  blocks(): readonly object[] {
    return this.#some(8, () => this.#block());
  }

  attachments(): readonly object[] {
    return this.#some(3, () => ({
      color: 'danger',
      callback_id: HIDDEN,
      ...this.#someFields({
        pretext: () => this.marked(),
        author_name: () => this.#word(),
        author_subname: () => this.#word(),
        author_link: () => this.#url(),
        title: () => this.marked(),
        title_link: () => this.#url(),
        text: () => this.#markdown(),
        fields: () => this.#some(3, () => ({ title: this.#word(), value: this.#value() })),
        blocks: () => [this.#block()],
        preview: () => ({ title: this.#plain(), subtitle: this.#plain() }),
        image_url: () => this.#url(),
        footer: () => `Backup ${this.#word()}`,
        actions: () => [
          { type: 'button', name: HIDDEN, value: HIDDEN, text: this.#literal(), url: this.#url() },
          { type: 'select', name: HIDDEN, text: this.#word(), selected_options: [{ text: this.#word() }] },
          {
            name: this.#word(),
            integration: { url: `https://a.example/${HIDDEN}`, context: { text: HIDDEN } },
          },
          {
            type: 'select',
            name: this.#word(),
            default_option: 'a',
            options: [{ text: this.#word(), value: 'a' }],
          },
        ],
      }),
    }));
  }

  /** Mattermost's `props`, apart from its attachments. */
  props(): object {
    const text = (): object => ({ type: 'text', text: this.#markdown() });
    return this.#someFields({
      card: () => this.#markdown(),
      blocks: () => [this.#block()],
      mm_blocks: () => [
        { type: 'container', content: [{ type: 'collapsible', header: [text()], content: [text()] }] },
        { type: 'column_set', columns: [{ type: 'column', items: [text()] }] },
        { type: 'image', url: this.#url(), title: this.#word() },
        { type: 'button', text: this.#word(), action_id: HIDDEN },
        { type: 'static_select', placeholder: this.#word(), query: { text: HIDDEN } },
      ],
      cards: () => [
        {
          type: 'AdaptiveCard',
          body: [{ type: 'TextBlock', text: this.marked() }],
          actions: [{ type: 'Action.OpenUrl', title: this.#word(), url: this.#url() }],
        },
      ],
      app_bindings: () => [
        {
          app_id: HIDDEN,
          label: this.#word(),
          description: this.marked(),
          bindings: [{ label: this.#word() }],
        },
      ],
    });
  }

  /** A table of this size, with every kind of cell. */
  tableRows(rowCount: number, columnCount: number): Slack.TableBlock['rows'] {
    return this.#times(rowCount, () => {
      const texts = this.#times(columnCount, () => this.#literal());
      this.rows.push(texts);
      return texts.map((text) =>
        this.#oneOf<Slack.TableBlock['rows'][number][number]>([
          { type: 'raw_text', text },
          { type: 'raw_number', text, value: 1 },
          {
            type: 'rich_text',
            elements: [{ type: 'rich_text_preformatted', elements: [{ type: 'text', text }] }],
          },
        ]),
      );
    });
  }

  #block(): Slack.KnownBlock {
    const rows = () => this.tableRows(1 + this.#below(4), 1 + this.#below(4));
    const section = () => ({ type: 'section', text: this.#mrkdwn() }) as const;
    const card = () => ({
      title: this.#mrkdwn(),
      subtitle: this.#mrkdwn(),
      body: this.#mrkdwn(),
      actions: [this.#button()],
    });
    const point = () => ({
      label: this.#literal(),
      value: Number(this.#displayed(`${this.strings.length + 900_000}`)),
    });
    const task = (): Slack.TaskCardBlock => ({
      type: 'task_card',
      task_id: HIDDEN,
      status: 'error',
      title: this.#literal(),
      details: this.#richText(),
      output: this.#richText(),
      sources: [{ type: 'url', url: this.#url(), text: this.#literal() }],
    });

    return this.#typed<Slack.KnownBlock>({
      actions: () => ({ elements: this.#some(25, () => this.#control() as Slack.ActionsBlockElement) }),
      alert: () => ({ text: this.#plain() }),
      auth_provider: () => ({
        value: HIDDEN,
        is_connected: true,
        name: this.#plain(),
        description: this.#plain(),
        connected_identity: this.#plain(),
      }),
      card,
      carousel: () => ({ elements: this.#some(3, () => ({ type: 'card', ...card() })) }),
      container: () => ({
        rich_text_title: this.#richText(),
        subtitle: this.#plain(),
        child_blocks: [section(), { type: 'table', rows: rows() }],
      }),
      context: () => ({ elements: [this.#plain(), this.#mrkdwn()] }),
      context_actions: () => ({ elements: [this.#control() as Slack.ContextActionsBlockElement] }),
      data_table: () => ({
        caption: this.#literal(),
        rows: [
          ...rows(),
          [{ type: 'action_cell', element: this.#button(), fallback: { type: 'raw_text', text: HIDDEN } }],
        ],
      }),
      data_visualization: () => ({
        title: this.#literal(),
        chart:
          this.#below(2) === 0
            ? { type: 'pie', segments: [point(), point()] }
            : {
                type: 'bar',
                series: [{ name: this.#literal(), data: [point()] }],
                axis_config: { categories: [], x_label: this.#literal(), y_label: this.#literal() },
              },
      }),
      divider: () => ({ block_id: HIDDEN }),
      file: () => ({ source: 'remote', external_id: HIDDEN }),
      header: () => ({ text: this.#plain() }),
      image: () => ({ title: this.#plain(), alt_text: this.#literal(), image_url: this.#url() }),
      input: () => ({
        label: this.#plain(),
        hint: this.#plain(),
        element: this.#control() as Slack.InputBlockElement,
      }),
      layout: () => ({
        label: this.#literal(),
        rows: [{ items: [{ block: section() }] }],
        fallback: [{ type: 'header', text: { type: 'plain_text', text: HIDDEN } }],
      }),
      markdown: () => ({ text: this.#markdown() }),
      plan: () => ({ title: this.#literal(), tasks: [task()] }),
      rich_text: () => this.#richText(),
      section: () => ({ ...section(), fields: [this.#plain(), this.#mrkdwn()], accessory: this.#button() }),
      table: () => ({ rows: rows() }),
      task_card: task,
      video: () => ({
        title: this.#plain(),
        title_url: this.#url(),
        description: this.#plain(),
        alt_text: this.#literal(),
        author_name: this.#literal(),
        provider_name: this.#literal(),
        video_url: HIDDEN,
        thumbnail_url: HIDDEN,
      }),
    });
  }

  #control(): Control {
    const option = () => ({ text: this.#plain(), description: this.#plain(), value: HIDDEN });
    const menu = () => ({ placeholder: this.#plain() });
    const input = () => ({ ...menu(), initial_value: this.#literal() });

    return this.#typed<Control>({
      button: () => this.#button(),
      icon_button: () => ({ icon: 'trash', text: this.#plain(), value: HIDDEN }),
      workflow_button: () => ({
        text: this.#plain(),
        workflow: { trigger: { url: `https://a.example/${HIDDEN}` } },
      }),
      feedback_buttons: () => ({ positive_button: option(), negative_button: option() }),
      checkboxes: () => {
        const checked = option();
        return { options: [checked, option()], initial_options: [checked] };
      },
      radio_buttons: () => ({ options: [option(), option()] }),
      overflow: () => ({ options: [{ ...option(), url: this.#url() }] }),
      static_select: () => ({ ...menu(), initial_option: option() }),
      multi_static_select: () => ({ initial_options: [option(), option()] }),
      external_select: menu,
      multi_external_select: menu,
      users_select: () => ({ initial_user: this.#id() }),
      multi_users_select: () => ({ initial_users: [this.#id()] }),
      channels_select: () => ({ initial_channel: this.#id() }),
      multi_channels_select: () => ({ initial_channels: [this.#id()] }),
      conversations_select: () => ({ initial_conversation: this.#id() }),
      multi_conversations_select: () => ({ initial_conversations: [this.#id()] }),
      datepicker: () => ({ initial_date: this.#word() }),
      timepicker: () => ({ initial_time: this.#word(), timezone: this.#word() }),
      datetimepicker: () => ({
        initial_date_time: Date.parse(this.#displayed(`${2000 + this.strings.length}-02-03`)) / 1_000,
      }),
      email_text_input: input,
      plain_text_input: input,
      url_text_input: input,
      number_input: () => ({ ...input(), is_decimal_allowed: true }),
      rich_text_input: () => ({ initial_value: this.#richText() }),
      file_input: () => ({ action_id: HIDDEN }),
    });
  }

  #richText(): Slack.RichTextBlock {
    const link = () => ({ text: this.#word(), url: this.#url() });

    // A broadcast is left out, so that no generated message mentions anybody.
    const element = () =>
      this.#typed<Exclude<Slack.RichTextElement, { type: 'broadcast' }>>({
        text: () => ({
          text: ` ${this.#word()} `,
          style: { [this.#oneOf(['bold', 'italic', 'code'])]: true },
        }),
        link,
        attachment_mention: link,
        canvas: () => ({ file_id: HIDDEN, label: this.#word(), url: this.#url() }),
        canvas_message_unfurl: () => ({ root_message_ts: HIDDEN, root_message_channel: HIDDEN }),
        canvas_user_mention: () => ({ user_id: this.#id() }),
        channel: () => ({ channel_id: this.#id() }),
        citation: () => ({ ...link(), details: { citation_type: 'file', file_id: HIDDEN } }),
        color: () => ({ value: this.#word() }),
        file: () => ({ ...link(), file_id: HIDDEN }),
        list_record: () => ({ ...link(), file_id: HIDDEN }),
        salesforce_data_field: () => ({ salesforce_record_id: HIDDEN }),
        tag: () => ({ text: this.#word() }),
        date: () => ({ timestamp: 1, format: `${this.#word()} {date}`, fallback: 'then' }),
        emoji: () => ({ name: this.#word() }),
        message_mention: () => ({ ...link(), channel_id: HIDDEN, message_ts: HIDDEN }),
        team: () => ({ team_id: this.#id() }),
        user: () => ({ user_id: this.#id() }),
        usergroup: () => ({ usergroup_id: this.#id() }),
        work_object_mention: () => ({ ...link(), entity_id: HIDDEN, app_id: HIDDEN }),
        workflow_mention: () => ({ ...link(), workflow_id: HIDDEN, function_trigger_id: HIDDEN }),
      });
    const paragraph = () => ({ elements: this.#some(4, element) });

    const part = () =>
      this.#typed<Slack.RichTextBlockElement>({
        rich_text_section: paragraph,
        rich_text_quote: paragraph,
        rich_text_list: () => ({
          style: 'bullet',
          elements: [{ type: 'rich_text_section', ...paragraph() }],
        }),
        rich_text_preformatted: () => ({ elements: [{ type: 'text', text: this.#literal() }] }),
      });
    return { type: 'rich_text', elements: this.#some(2, part) };
  }

  #value(): unknown {
    return this.#oneOf<() => unknown>([
      () => this.#markdown(),
      () => [this.#word(), [this.#word()]],
      () => ({ [this.#word()]: this.#word(), api_key: HIDDEN }),
    ])();
  }

  #markdown(): string {
    if (this.#below(3) > 0) return this.marked();

    const rows = this.#times(2, () => [this.#word(), this.#word()]);
    this.rows.push(...rows);
    return rows.map((cells) => `| ${cells.join(' | ')} |`).join('\n|---|---|\n');
  }

  #button(): Slack.Button {
    return {
      type: 'button',
      text: this.#plain(),
      value: HIDDEN,
      ...this.#someFields({ url: () => this.#url() }),
    };
  }

  #mrkdwn(): Slack.MrkdwnElement {
    return { type: 'mrkdwn', text: `<${this.#url()}|${this.#word()}> ${this.marked()}` };
  }

  #plain(): Slack.PlainTextElement {
    return { type: 'plain_text', text: this.#literal() };
  }

  #literal(): string {
    return this.#displayed(`w${this.strings.length}${this.#oneOf(SIGNS)}x`);
  }

  #word(): string {
    return this.#displayed(`w${this.strings.length}x`);
  }

  /** An ID that the chat does not know, and so shows as it is. */
  #id(): string {
    return this.#displayed(`U${this.strings.length}X`);
  }

  #displayed(text: string): string {
    this.strings.push(text);
    return text;
  }

  #url(): string {
    const url = `https://a.example/${this.urls.length}`;
    this.urls.push(url);
    return url;
  }

  #typed<Union extends { type: string }>(makers: Makers<Union>): Union {
    const types = Object.keys(makers) as Union['type'][];
    const type = this.#oneOf(types);
    for (const other of types) this.types.set(other, other === type || this.types.get(other) === true);
    return { type, ...makers[type]() } as unknown as Union;
  }

  #someFields(makers: Readonly<Record<string, () => unknown>>): object {
    const chosen = Object.entries(makers).filter(() => this.#below(2) === 1);
    return Object.fromEntries(chosen.map(([name, make]) => [name, make()]));
  }

  #some<Item>(maxCount: number, make: () => Item): Item[] {
    return this.#times(1 + this.#below(maxCount), make);
  }

  #times<Item>(length: number, make: () => Item): Item[] {
    return Array.from({ length }, make);
  }

  #oneOf<Item>(items: readonly Item[]): Item {
    return items[this.#below(items.length)]!;
  }
}
