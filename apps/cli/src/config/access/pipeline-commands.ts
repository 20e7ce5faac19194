import { ciProviders, type CreatePipelineRule, needsReview, type PipelineRule } from '@conclave/center-api';
import { type Command, Option } from 'commander';
import { parseInteger } from '../../operator/arguments.js';
import { tableLines } from '../../table.js';
import { type MakeCommand } from '../base/define-command.js';
import { type ConfigSession } from '../base/session.js';
import { commandLine } from '../base/words.js';

interface AddFlags extends Omit<CreatePipelineRule, 'name' | 'user' | 'audience' | 'allowsUnprotected'> {
  readonly allowUnprotected?: boolean;
  readonly as?: string;
  readonly audience?: string;
}

export function addPipelineCommands(config: Command, make: MakeCommand): void {
  const group = config
    .command('pipeline')
    .description('let CI jobs log in without a password; requires the root role');
  make('list', 'list the pipeline rules', list, group);
  make('add', "map a CI job's ID token to a user; needs --ref or --environment", add, group)
    .argument('<name>', 'rule name')
    .addOption(new Option('--provider <provider>', 'CI provider').choices(ciProviders).makeOptionMandatory())
    .requiredOption('--project <id>', 'numeric ID of the repository or project')
    .option('--ref <ref>', 'Git ref, such as refs/heads/main or refs/tags/v*')
    .option('--environment <name>', 'deployment environment of the CI provider')
    .option('--workflow <path>', 'file that defines the run, such as .github/workflows/release.yml')
    .option(
      '--allow-unprotected',
      'without --ref: also accept pull_request_target jobs, and GitLab jobs with no protected ref or environment',
    )
    .option('--audience <audience>', 'audience of the ID token (default: the first config center URL)')
    .option('--issuer <url>', 'issuer of a self-hosted provider')
    .option('--as <user>', 'user of the sessions (default: pipeline:NAME)')
    .option('--minutes <number>', 'session length, at most 360 (default: 60)', (text) =>
      Number(parseInteger(text)),
    );
  make('remove', 'delete a rule and end its sessions; its user is kept', remove, group).argument(
    '<name>',
    'rule name',
  );
}

async function list(session: ConfigSession): Promise<void> {
  const { rules } = await session.center.signIn.settings();
  session.show(rules, () => (rules.length === 0 ? ['no pipeline rules'] : ruleLines(rules)));
  for (const rule of rules.filter(needsReview)) {
    const jobs = rule.provider === 'github' ? 'pull_request_target jobs' : 'jobs of unprotected branches';
    const commands = [['config', 'pipeline', 'remove', rule.name], addWords(rule)].map((words) =>
      commandLine(words),
    );
    session.terminal.tell(
      `warning: rule ${rule.name} is from an earlier release and accepts ${jobs}; to reject them, run: ${commands.join(' && ')}`,
    );
  }
}

function addWords(rule: PipelineRule): readonly string[] {
  const { name, provider, project, environment = '', audience, issuer, user, minutes } = rule;
  const flags = Object.entries({ provider, project, environment, audience, issuer, as: user, minutes });
  return [
    'config',
    'pipeline',
    'add',
    name,
    ...flags.flatMap(([flag, value]) => [`--${flag}`, String(value)]),
  ];
}

async function add(session: ConfigSession, name: string, flags: AddFlags): Promise<void> {
  const { provider, project, ref, environment, workflow, issuer, minutes, as: user } = flags;
  const conditions = { ref, environment, workflow, allowsUnprotected: flags.allowUnprotected };
  const url = session.urls[0]!.replace(/\/$/, '');
  const audience = flags.audience ?? url;
  const rule = await session.center.signIn.createRule({
    name,
    provider,
    project,
    ...conditions,
    audience,
    issuer,
    minutes,
    user,
  });
  session.show(rule, () => ruleLines([rule]));
  const audienceFlag = provider === 'github' && audience !== url ? ['--audience', audience] : [];
  session.terminal.tell(
    `to grant a role, run: ${commandLine(['config', 'user', 'grant', rule.user, 'releaser:ENV/APP'])}`,
  );
  session.terminal.tell(`in the job, run: ${commandLine(['login', url, '--ci', ...audienceFlag])}`);
}

async function remove(session: ConfigSession, name: string): Promise<void> {
  await session.center.signIn.deleteRule(name);
  session.show({ name }, () => [`pipeline rule ${name} removed`]);
}

function ruleLines(rules: readonly PipelineRule[]): readonly string[] {
  return tableLines(
    ['NAME', 'USER', 'PROJECT', 'REF', 'ENVIRONMENT', 'WORKFLOW', 'MINUTES', 'AUDIENCE', 'ISSUER'],
    rules.map((rule) => [
      rule.name,
      rule.user,
      `${rule.provider} ${rule.project}`,
      rule.ref ?? (rule.allowsUnprotected === false ? '-' : '- (also unprotected)'),
      rule.environment ?? '-',
      rule.workflow ?? '-',
      String(rule.minutes),
      rule.audience,
      rule.issuer,
    ]),
  );
}
