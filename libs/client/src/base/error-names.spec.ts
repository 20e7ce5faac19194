import { readFileSync } from 'node:fs';
import { transform } from 'esbuild';
import { expect, it } from 'vitest';
import * as errors from './errors.js';

it('errors keep their names in a minified bundle', async () => {
  const source = readFileSync(new URL('errors.ts', import.meta.url), 'utf8');
  const { code } = await transform(source, { loader: 'ts', minify: true, format: 'cjs' });
  const module = { exports: errors };
  new Function('module', code)(module);
  const classes = Object.keys(errors).filter((name) => /^[A-Z]/.test(name)) as (keyof typeof errors)[];
  expect(code).not.toContain('class TimeoutError');
  expect(classes.map((name) => module.exports[name].name)).toEqual(classes);
  expect(new module.exports.TimeoutError('late').name).toBe('TimeoutError');
});
