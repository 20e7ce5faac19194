import { spawnSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, expect, it, onTestFinished } from 'vitest';
import { hasProgram } from '../../members/member-process.js';
import { dockerFolder } from './dockerfile.js';

const unit = readFileSync(join(dockerFolder, 'systemd/conclave.service'), 'utf8');

// test/production/production-page.spec.ts runs the unit's commands.
describe('the systemd unit', () => {
  it.skipIf(!hasProgram('systemd-analyze'))('passes `systemd-analyze verify`', () => {
    const folder = mkdtempSync(join(tmpdir(), 'conclave-unit-'));
    onTestFinished(() => rmSync(folder, { recursive: true }));
    const file = join(folder, 'conclave.service');
    // The executable must exist.
    writeFileSync(file, unit.replace('/usr/local/bin/conclave', process.execPath));
    const { status, stderr } = spawnSync('systemd-analyze', ['verify', file], { encoding: 'utf8' });
    // An unknown setting is only a warning.
    expect(stderr).not.toContain('conclave.service');
    expect(status, stderr).toBe(0);
  });

  it.skipIf(!hasProgram('systemd-analyze'))('does not hold up a target that wants it', () => {
    const folder = mkdtempSync(join(tmpdir(), 'conclave-unit-'));
    onTestFinished(() => rmSync(folder, { recursive: true }));
    const files = ['boot.target', 'conclave.service'].map((name) => join(folder, name));
    writeFileSync(files[0]!, '[Unit]\nWants=conclave.service\n');
    writeFileSync(files[1]!, unit.replace('/usr/local/bin/conclave', process.execPath));
    // At this level, it prints the dependencies of each unit, including the implicit ones.
    const env = { ...process.env, SYSTEMD_LOG_LEVEL: 'debug' };
    const { stdout } = spawnSync('systemd-analyze', ['verify', ...files], { encoding: 'utf8', env });
    expect(stdout).toContain('Wants: conclave.service');
    expect(stdout).not.toContain('After: conclave.service');
  });
});
