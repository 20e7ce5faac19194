import { expect, it } from 'vitest';
import { configCommand } from '../config/config-command.js';
import { type InteractiveTerminal } from '../terminal.js';
import { arrangeConfigHelp } from './config-help.js';

it('gives every config command a group, and an example that parses', () => {
  const config = configCommand({ environment: {} } as InteractiveTerminal, () => undefined);
  arrangeConfigHelp(config, true);
  expect(/^.*commands:$/im.exec(config.helpInformation())?.[0]).toBe('Daily commands:');
  for (const command of config.commands) {
    let help = '';
    let runs = 0;
    command.configureOutput({ writeOut: (text) => (help += text) }).outputHelp();
    for (const leaf of command.commands.length > 0 ? command.commands : [command])
      leaf.exitOverride().action(() => void runs++);
    config.parse(/\$ conclave config (.*)/.exec(help)![1]!.split(' '), { from: 'user' });
    expect(runs, command.name()).toBe(1);
  }
});
