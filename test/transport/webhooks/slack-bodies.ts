/**
 * Webhook bodies in Slack's format, as various tools send them, each with the text that the chat should show.
 */
export const SLACK_BODIES: readonly (readonly [program: string, body: unknown, text: string])[] = [
  [
    'Alertmanager, with the template of the manual',
    {
      channel: '#ops',
      username: 'Alertmanager',
      attachments: [
        {
          title: 'FIRING DiskFull',
          title_link: 'http://monitor:9093/#/alerts?receiver=chat',
          text: 'db1 has < 10% left, > 3 disks & more\ndb2 has < 10% left, > 3 disks & more\n',
          fallback: '[FIRING:2] DiskFull',
          callback_id: '',
          footer: '',
          color: 'danger',
          mrkdwn_in: ['fallback', 'pretext', 'text'],
        },
      ],
    },
    '[FIRING DiskFull](http://monitor:9093/#/alerts?receiver=chat) 🔴\ndb1 has < 10% left, > 3 disks & more\ndb2 has < 10% left, > 3 disks & more',
  ],
  [
    'Alertmanager, with buttons for the runbook and the silence',
    {
      attachments: [
        {
          title: 'HighLatency',
          text: 'p99 is 3.2 s',
          fields: [
            { title: 'job', value: 'api', short: true },
            { title: 'severity', value: 'critical', short: true },
          ],
          actions: [
            { type: 'button', text: 'Runbook', url: 'https://wiki.example/latency', style: '' },
            {
              type: 'button',
              text: 'Silence',
              url: 'http://monitor:9093/#/silences/new?filter=x',
              style: '',
            },
          ],
        },
      ],
    },
    'HighLatency\np99 is 3.2 s\njob: api\nseverity: critical\n[Runbook](https://wiki.example/latency) · [Silence](http://monitor:9093/#/silences/new?filter=x)',
  ],
  [
    'Grafana, with a picture',
    {
      channel: '#alerts',
      username: 'Grafana',
      text: '<!here|here>',
      attachments: [
        {
          title: '[FIRING:1] Disk (db1)',
          title_link: 'https://grafana.example/alerting/list',
          text: '**Firing**\n\nValue: A=97',
          fallback: '[FIRING:1] Disk (db1)',
          footer: 'Grafana v11.2.0',
          ts: 1_700_000_000,
          image_url: 'https://grafana.example/render/a.png',
        },
      ],
    },
    '@all (here)\n[[FIRING:1] Disk (db1)](https://grafana.example/alerting/list)\n**Firing**\n\nValue: A=97\nhttps://grafana.example/render/a.png\nGrafana v11.2.0 · 2023-11-14 22:13 UTC',
  ],
  [
    'Gitea, with an issue',
    {
      channel: '#dev',
      text: '[<http://git.example/a/b|a/b>] Issue opened: <http://git.example/a/b/issues/2|#2 crash> by <https://git.example/user1|user1>',
      username: 'gitea',
      attachments: [
        {
          color: '#eb6420',
          title: '#2 crash',
          title_link: 'http://git.example/a/b/issues/2',
          text: 'a &lt; b',
        },
      ],
    },
    '[[a/b](http://git.example/a/b)] Issue opened: [#2 crash](http://git.example/a/b/issues/2) by [user1](https://git.example/user1)\n[#2 crash](http://git.example/a/b/issues/2) 🟡\na < b',
  ],
  [
    'a workflow of GitHub',
    {
      text: 'Build of *acme/shop* failed',
      blocks: [
        { type: 'header', text: { type: 'plain_text', text: 'Build failed :x:', emoji: true } },
        {
          type: 'section',
          text: { type: 'mrkdwn', text: 'Build of *acme/shop* failed' },
          accessory: {
            type: 'button',
            text: { type: 'plain_text', text: 'Log' },
            url: 'https://github.com/acme/shop/actions/runs/77',
            action_id: 'log',
          },
        },
        {
          type: 'section',
          fields: [
            { type: 'mrkdwn', text: '*Branch:*\nmain' },
            { type: 'mrkdwn', text: '*Commit:*\n<https://github.com/acme/shop/commit/1a2b3c|1a2b3c>' },
          ],
        },
        { type: 'divider' },
        {
          type: 'context',
          elements: [
            { type: 'image', image_url: 'https://avatars.example/ann.png', alt_text: 'ann' },
            { type: 'mrkdwn', text: 'pushed by ann' },
            { type: 'plain_text', text: '3 minutes ago' },
          ],
        },
      ],
    },
    'Build failed ❌\nBuild of **acme/shop** failed\n[Log](https://github.com/acme/shop/actions/runs/77)\n**Branch:** main\n**Commit:** [1a2b3c](https://github.com/acme/shop/commit/1a2b3c)\npushed by ann 3 minutes ago',
  ],
  [
    'Flux',
    {
      channel: 'general',
      username: 'kustomize-controller',
      icon_url: '',
      icon_emoji: '',
      attachments: [
        {
          color: 'danger',
          author_name: 'kustomization/apps.flux-system',
          text: "Deployment/prod/api dry-run failed: the value <nil> isn't valid",
          mrkdwn_in: ['text'],
          fields: [
            { title: 'revision', value: 'main@sha1:731f7eaddfb6af01cb2173e18f0f75b0ba780ef1', short: false },
          ],
        },
      ],
    },
    "kustomization/apps.flux-system 🔴\nDeployment/prod/api dry-run failed: the value <nil> isn't valid\nrevision: main@sha1:731f7eaddfb6af01cb2173e18f0f75b0ba780ef1",
  ],
  [
    'Argo CD',
    {
      text: ':white_check_mark: Application guestbook has been successfully synced.',
      attachments: [
        {
          title: 'guestbook',
          title_link: 'https://argo.example/applications/guestbook',
          color: '#18be52',
          fields: [
            { title: 'Sync Status', value: 'Synced', short: true },
            { title: 'Repository', value: 'https://git.example/guestbook', short: true },
          ],
        },
      ],
    },
    '✅ Application guestbook has been successfully synced.\n[guestbook](https://argo.example/applications/guestbook) 🟢\nSync Status: Synced\nRepository: https://git.example/guestbook',
  ],
  [
    'Uptime Kuma',
    {
      text: 'Uptime Kuma Alert\n[shop] [🔴 Down] timeout of 48000ms exceeded <!channel>',
      channel: null,
      username: 'Uptime Kuma',
      attachments: [
        {
          color: '#e01e5a',
          blocks: [
            { type: 'header', text: { type: 'plain_text', text: 'Uptime Kuma Alert' } },
            {
              type: 'section',
              fields: [
                {
                  type: 'mrkdwn',
                  text: '*Message*\n[shop] [🔴 Down] timeout of 48000ms exceeded <!channel>',
                },
                { type: 'mrkdwn', text: '*Time (UTC)*\n2026-12-21 21:00:00.123' },
              ],
            },
            {
              type: 'actions',
              elements: [
                {
                  type: 'button',
                  text: { type: 'plain_text', text: 'Visit Uptime Kuma' },
                  value: 'Uptime-Kuma',
                  url: 'https://up.example/dashboard/7',
                },
              ],
            },
          ],
        },
      ],
    },
    'Uptime Kuma Alert\n[shop] [🔴 Down] timeout of 48000ms exceeded @all\n**Message** [shop] [🔴 Down] timeout of 48000ms exceeded @all 🔴\n**Time (UTC)** 2026-12-21 21:00:00.123\n[Visit Uptime Kuma](https://up.example/dashboard/7)',
  ],
  [
    'Jenkins, in a form',
    `payload=${encodeURIComponent(
      JSON.stringify({
        channel: '#builds',
        attachments: [
          {
            fallback: 'shop - #12 Failure after 4 min (<http://ci.example/job/shop/12/|Open>)',
            color: 'danger',
            fields: [
              {
                short: false,
                value: 'shop - #12 Failure after 4 min (<http://ci.example/job/shop/12/|Open>)',
              },
            ],
            mrkdwn_in: ['pretext', 'text', 'fields'],
          },
        ],
        link_names: '1',
      }),
    ).replaceAll('%20', '+')}`,
    'shop - #12 Failure after 4 min ([Open](http://ci.example/job/shop/12/)) 🔴',
  ],
  [
    'Sentry',
    {
      username: 'Sentry',
      attachments: [
        {
          fallback: '[shop] TypeError: x is undefined',
          title: 'TypeError: x is undefined',
          title_link: 'https://sentry.example/issues/5/?referrer=slack',
          color: '#f43f20',
          fields: [
            { title: 'Culprit', value: 'app/cart.js in List<Item>.map', short: false },
            {
              title: 'Triggered By',
              value:
                '<https://sentry.example/rules/1/ | new errors>, <https://sentry.example/rules/2/ | many errors>',
            },
          ],
        },
      ],
    },
    '[TypeError: x is undefined](https://sentry.example/issues/5/?referrer=slack) 🔴\nCulprit: app/cart.js in List<Item>.map\nTriggered By: [new errors](https://sentry.example/rules/1/), [many errors](https://sentry.example/rules/2/)',
  ],
  [
    'a program with two alerts that read alike',
    {
      attachments: [
        { title: 'db1', text: 'Disk: 97 % full', footer: 'rack 4' },
        { title: 'db2', text: 'Disk: 97 % full', footer: 'rack 4' },
      ],
    },
    'db1\nDisk: 97 % full\nrack 4\ndb2\nDisk: 97 % full\nrack 4',
  ],
  [
    'formatted text',
    {
      blocks: [
        {
          type: 'rich_text',
          elements: [
            {
              type: 'rich_text_section',
              elements: [
                { type: 'broadcast', range: 'channel' },
                { type: 'text', text: ' a < b, ', style: { bold: true } },
                { type: 'link', url: 'https://wiki.example/a', text: 'read this' },
                { type: 'text', text: ' ' },
                { type: 'emoji', name: 'wave', unicode: '1f44b-1f3fd' },
                { type: 'emoji', name: 'own' },
                { type: 'user', user_id: 'U1' },
              ],
            },
            {
              type: 'rich_text_list',
              style: 'ordered',
              indent: 0,
              elements: [
                { type: 'rich_text_section', elements: [{ type: 'text', text: 'stop' }] },
                { type: 'rich_text_section', elements: [{ type: 'text', text: 'look' }] },
              ],
            },
            {
              type: 'rich_text_list',
              style: 'bullet',
              indent: 1,
              elements: [{ type: 'rich_text_section', elements: [{ type: 'text', text: 'left' }] }],
            },
            { type: 'rich_text_quote', elements: [{ type: 'text', text: 'he said' }] },
            { type: 'rich_text_preformatted', elements: [{ type: 'text', text: 'exit 1\nend' }] },
          ],
        },
      ],
    },
    '@all **a < b,** [read this](https://wiki.example/a) 👋🏽:own:@\u034fU1\n1. stop\n2. look\n  - left\n> he said\n```\nexit 1\nend\n```',
  ],
  [
    'a table, a picture, a film and a text in Markdown',
    {
      blocks: [
        {
          type: 'table',
          rows: [
            [
              { type: 'raw_text', text: 'host' },
              { type: 'raw_text', text: 'load' },
            ],
            [
              { type: 'raw_text', text: 'db1' },
              {
                type: 'rich_text',
                elements: [{ type: 'rich_text_section', elements: [{ type: 'text', text: '97 %' }] }],
              },
            ],
          ],
        },
        {
          type: 'image',
          title: { type: 'plain_text', text: 'Load' },
          image_url: 'https://a.example/load.png',
          alt_text: 'a rising curve',
        },
        {
          type: 'video',
          title: { type: 'plain_text', text: 'The talk' },
          title_url: 'https://a.example/talk',
          video_url: 'https://a.example/embed/talk',
          thumbnail_url: 'https://a.example/talk.png',
          alt_text: 'somebody talks',
        },
        { type: 'markdown', text: '# Title\n[here](https://a.example) & there' },
      ],
    },
    '| host | load |\n| --- | --- |\n| db1 | 97 % |\nLoad\nhttps://a.example/load.png\na rising curve\n[The talk](https://a.example/talk)\nsomebody talks\n# Title\n[here](https://a.example) & there',
  ],
  [
    'a tool with unknown block types',
    {
      blocks: [
        { type: 'alert', level: 'error', text: { type: 'mrkdwn', text: 'disk full' } },
        { type: 'card', title: { type: 'mrkdwn', text: 'db1' }, body: { type: 'mrkdwn', text: '97 %' } },
      ],
    },
    'disk full\ndb1\n97 %',
  ],
  [
    'a tool that sends only buttons',
    {
      blocks: [
        {
          type: 'actions',
          elements: [
            {
              type: 'button',
              text: { type: 'plain_text', text: 'Deploy to production?' },
              value: 'go',
              action_id: 'a',
            },
          ],
        },
      ],
    },
    'Deploy to production?',
  ],
  [
    'a tool with its own JSON format',
    { title: 'db1', state: 'alerting', value: 97, ok: false },
    'state: alerting\nok: false\ntitle: db1\nvalue: 97',
  ],
];
