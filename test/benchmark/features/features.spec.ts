import { parseDocument } from '@conclave/config-model';
import { describe, expect, it } from 'vitest';
import { featureTables } from './feature-tables.js';
import { measureFeatures } from './features.js';
import { formats, generateDocument, shapes } from './generated-document.js';

const options = { seed: 1, rounds: 1, scale: 0.01 };

describe('the benchmark of features', () => {
  it.each(formats.flatMap((format) => shapes.map((shape) => ({ format, shape }))))(
    'generates $shape $format from a seed',
    (kind) => {
      const { content, path } = generateDocument({ seed: 1, keys: 200, ...kind });
      const { values } = parseDocument(kind.format, content);
      expect(values.size).toBe(200);
      expect(String(values.get(path))).toMatch(/^\d+$/);
      expect(path.includes('.')).toBe(kind.shape === 'nested');
      expect(generateDocument({ seed: 1, keys: 200, ...kind }).content).toBe(content);
      expect(generateDocument({ seed: 2, keys: 200, ...kind }).content).not.toBe(content);
    },
  );

  it('lists the rows if a name selects none', async () => {
    await expect(measureFeatures({ ...options, names: ['no such row'] })).rejects.toThrow('CLI: promote');
  });

  it.skipIf(process.platform !== 'linux')('measures a row and its baseline at a member', async () => {
    const figures = await measureFeatures({ ...options, names: ['100 dependents'] });
    expect(featureTables(figures)).toMatch(
      /100 dependents \(ms\) +\| [\d.,]+ +\| the sum of both alone: [\d.,]+ +\| \d+\.\d\d, at most 2\.5/,
    );
  });
});
