import { defineConfig } from 'vitest/config';

// Decorators are compiled together with their metadata, because Nest needs it for injection.
export default defineConfig({
  oxc: { target: 'node26', decorator: { legacy: true, emitDecoratorMetadata: true } },
  test: { include: ['src/**/*.spec.ts'] },
});
