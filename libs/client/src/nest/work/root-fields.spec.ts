import { expect, it } from 'vitest';
import { RootFields } from './root-fields.js';

function counting() {
  const counted: string[] = [];
  return { counted, roots: new RootFields((name, result) => counted.push(`${name} ${result}`)) };
}

const root = (key: string, variableValues: object) => ({ variableValues, path: { key } });
const nested = (key: string, variableValues: object) => ({
  variableValues,
  path: { key: 'price', prev: { key } },
});

it('counts the entities of a gateway, and the errors of their fields, once for each execution', () => {
  const { roots, counted } = counting();
  for (const execution of [{}, {}]) {
    for (let at = 0; at < 100; at++) roots.take('Order.reference', root('_entities', execution), 'succeeded');
    for (let at = 0; at < 100; at++) roots.take('Order.price', nested('_entities', execution), 'failed');
  }
  const once = ['Order.reference succeeded', 'Order.reference failed'];
  expect(counted).toEqual([...once, ...once]);
});

it('counts no error of an event, whose successes it cannot see', () => {
  const { roots, counted } = counting();
  roots.take('Subscription.placed', root('placed', {}), 'succeeded');
  roots.take('Order.price', nested('placed', {}), 'failed');
  expect(counted).toEqual(['Subscription.placed succeeded']);
});
