import { type NamespaceName } from '@conclave/center-api';
import { type ReactElement } from 'react';
import { Diff, type DiffProps } from './values.js';
import { useKeyTimings } from '../data/use-declared.js';

/** A diff that says when each key applies on the instances that run now. */
export function TimedDiff({ of, ...diff }: DiffProps & { readonly of: NamespaceName }): ReactElement {
  return <Diff {...diff} timingOf={useKeyTimings(of)} />;
}
