import { type Command, Help } from 'commander';

/** The commands of `conclave config` by task, each with the arguments of an example. */
const tasks: Readonly<Record<string, Readonly<Record<string, string>>>> = {
  'Daily commands:': {
    get: 'shop/main retry.max',
    set: 'shop/main retry.max=5',
    edit: 'shop/main',
    diff: 'shop/main',
    release: 'shop/main --wait 95%',
    history: 'shop/main',
    rollback: 'shop/main',
  },
  'Release commands:': {
    check: 'shop/main',
    try: 'shop/main --on shop-1',
    compare: 'shop/main --with prod',
    promote: 'shop/main --to prod',
    discard: 'shop/main --dry-run',
    rollout: 'list --env prod',
    approval: 'list --env prod',
    watch: 'shop/main',
    verdict: 'shop/main',
  },
  'Incident commands:': {
    status: '--env prod',
    instances: 'shop',
    usage: '--output json',
    timeline: 'shop',
    explain: 'shop --path retry.max',
    restore: 'shop --to 14:30 --dry-run',
    override: 'list shop',
  },
  'Setup commands:': {
    env: 'create staging',
    app: 'create mail',
    namespace: 'create shop/flags',
    extend: 'shop/main shop/base',
    links: 'shop/base',
    declared: 'shop/main',
    import: './config --dry-run',
    export: './config shop',
    deleted: '--output json',
    webhook: 'list',
  },
  'Secret commands:': { secret: 'reveal shop/main db.password', keys: 'list shop', keyring: 'status' },
  'Access commands:': {
    user: 'add group:ops releaser:prod/shop',
    session: 'list',
    sso: 'show',
    pipeline: 'list',
  },
};

const otherHeadings = Object.keys(tasks).slice(1);

/**
 * Groups the list of commands by task. It has the daily examples, and each command's own help has one too.
 *
 * @param showsAll describes the other commands too, instead of only naming them.
 */
export function arrangeConfigHelp(config: Command, showsAll: boolean): void {
  const entries = Object.entries(tasks).flatMap(([heading, examples], at) =>
    Object.entries(examples).map(([name, words]) => ({
      heading,
      name,
      example: `$ conclave config ${name} ${words}`,
      isDaily: at === 0,
    })),
  );
  const rank = (command: Command): number => entries.findIndex(({ name }) => name === command.name());
  // Commander lists groups and commands in this order.
  for (const command of (config.commands as Command[]).sort((a, b) => rank(a) - rank(b))) {
    const entry = entries[rank(command)];
    if (entry === undefined) continue;
    command.helpGroup(entry.heading).addHelpText('after', `\nExample:\n  ${entry.example}`);
    if (entry.isDaily) command.summary(`${command.description()}\n${entry.example}`);
  }
  config.configureHelp({
    subcommandTerm: (command) => command.name(),
    visibleCommands: ({ commands }) => [...commands],
    // Filtering `visibleCommands` would also limit the suggestions for a mistyped name.
    formatItemList: (heading, items, help) =>
      showsAll || !otherHeadings.includes(heading) ? Help.prototype.formatItemList(heading, items, help) : [],
  });
  if (!showsAll) config.addHelpText('after', otherCommands());
}

function otherCommands(): string {
  const help = new Help();
  const rows = otherHeadings.map((heading) =>
    help.formatItem(heading.replace(' commands:', ''), 8, Object.keys(tasks[heading]!).join(', '), help),
  );
  return ['', 'More commands, which `conclave config help --all` describes:', ...rows].join('\n');
}
