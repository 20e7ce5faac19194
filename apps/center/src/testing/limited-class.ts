import { configClass } from '@conclave/client';

/** A config class that rejects a `max` above the limit. */
export function upTo(limit: number, namespace = 'billing'): ReturnType<typeof configClass<{ max: number }>> {
  return configClass<{ max: number }>({
    name: 'Retries',
    namespace,
    properties: { max: { env: 'MAX', parse: (value) => Number(value) } },
    validate: ({ max }) =>
      typeof max === 'number' && max <= limit
        ? { value: { max } }
        : { violations: [`max: must not be greater than ${limit}, is ${String(max)}`] },
  });
}
