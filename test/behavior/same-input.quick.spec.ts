// The SDK, the CLI and the server must read the same durations and files in the same way.
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { CenterClient } from '@conclave/center-api';
import { readSource, singleFile } from '@conclave/center-api/archive';
import { parseDocument } from '@conclave/config-model';
import { firstValueFrom } from 'rxjs';
import { afterAll, describe, expect, it } from 'vitest';
import { timeOf } from '../../apps/cli/src/config/base/words.js';
import { readOptions } from '../../apps/server/src/options/server-options.js';
import { optionsDisk } from '../../apps/server/src/start/options-disk.js';
import { type Duration, durationMs } from '../../libs/client/src/base/duration.js';
import { FakeCenter } from '../../libs/client/src/config/testing/fake-center.js';
import { envFileValues, filesIn } from '../../libs/client/src/process/application-files.js';

const folder = mkdtempSync(join(tmpdir(), 'conclave-input-'));
afterAll(() => rmSync(folder, { recursive: true }));

const serverOptions = (flag: string) => readOptions({ argv: [flag], env: {}, disk: optionsDisk }).options;

describe.each<[string, (text: string) => number]>([
  ['the SDK', (text) => durationMs(text as Duration, 'timeout')],
  ['the CLI', (text) => timeOf(text)],
  ['the server', (text) => serverOptions(`--data-scan-interval=${text}`).dataScanInterval],
])('%s', (_, read) => {
  it.each([
    ['0', 0],
    ['250ms', 250],
    ['1.5s', 1_500],
    ['.5m', 30_000],
    ['+2.h', 7_200_000],
    ['10m0s', 600_000],
    ['1h30m', 5_400_000],
    ['7d', 604_800_000],
    ['1d 2 h', 93_600_000],
    ['1000us1000\u00b5s1000\u03bcs1000000ns', 4],
  ])('reads %s as %d ms', (text, ms) => {
    expect(read(text)).toBe(ms);
  });

  it.each(['s', '-5s', '1h30', '1h-5m', '1,5s', '1_000s', '1e3s', '1:30', '5M', '1w', '5 min', 'in 5s'])(
    'rejects %s',
    (text) => {
      expect(() => read(text)).toThrow(/duration/);
    },
  );
});

type Encode = (text: string) => Buffer;
const utf16: Encode = (text) => Buffer.from(`\uFEFF${text}`, 'utf16le');
const latin1: Encode = (text) => Buffer.from(text, 'latin1');
let fileCount = 0;

function saved(bytes: Buffer): string {
  const path = join(folder, String(++fileCount));
  writeFileSync(path, bytes);
  return path;
}

/** Each reader gets a file with this comment and this value, and returns the value. */
const readers: Record<string, (encode: Encode, comment: string, value: string) => Promise<unknown>> = {
  async envFile(encode, comment, value) {
    return envFileValues(filesIn(folder), saved(encode(`# ${comment}\nNAME=${value}\n`)))['NAME'];
  },
  async overrideFile(encode, comment, name) {
    const bytes = encode(`// ${comment}\n${JSON.stringify({ version: 1, entries: { main: { name } } })}`);
    const center = new FakeCenter();
    center.publish({ main: { content: 'name: released' } });
    const { config } = center.client({ overrideFile: saved(bytes), files: { read: async () => bytes } });
    await firstValueFrom(config.document$('main'));
    return config.current('main')?.tree['name'];
  },
  async import(encode, comment, value) {
    const bytes = new Uint8Array(encode(`# ${comment}\nname: ${value}\n`));
    const files = [singleFile('shop/main.yaml', new Blob([bytes]))];
    const { documents, rejected } = await readSource(new CenterClient({ url: '' }), files, { env: 'dev' });
    if (rejected.length > 0) throw new Error(rejected[0].reason);
    return parseDocument('yaml', documents[0].content).values.get('name');
  },
  async serverConfig(encode, comment, value) {
    return serverOptions(`--config-file=${saved(encode(`# ${comment}\ndata-dir: ${value}\n`))}`).dataDir;
  },
};

describe.each(Object.entries(readers))('the reader %s', (_, read) => {
  it.each<[string, Encode]>([
    ['UTF-8', (text) => Buffer.from(text)],
    ['UTF-8 from Notepad', (text) => Buffer.from(`\uFEFF${text.replaceAll('\n', '\r\n')}`)],
    ['UTF-16LE', utf16],
    ['UTF-16BE', (text) => utf16(text).swap16()],
  ])('reads %s', async (_name, encode) => {
    expect(await read(encode, '注释', '/Zoë/端口😀')).toBe('/Zoë/端口😀');
  });
});

describe('invalid bytes', () => {
  it.each(['envFile', 'overrideFile', 'serverConfig'])('in a comment do not disable %s', async (reader) => {
    expect(await readers[reader](latin1, 'Zoë', '/data')).toBe('/data');
  });

  it.each(['envFile', 'overrideFile'])('in a value are replaced in %s', async (reader) => {
    expect(await readers[reader](latin1, '', '/Zoë')).toBe('/Zo\uFFFD');
  });

  it.each(['import', 'serverConfig'])('in a value are rejected by %s', async (reader) => {
    await expect(readers[reader](latin1, '', '/Zoë')).rejects.toThrow(/not UTF-8 text; save .* as UTF-8/);
  });
});
