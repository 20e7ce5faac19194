import { useState } from 'react';

type FieldProps<Name> = (name: Name) => { readonly value: string; readonly set: (value: string) => void };

/** The trimmed values of a form, and the props that bind a `TextField` to one of them. */
export function useFields<Name extends string>(
  initial: Record<Name, string>,
): readonly [Record<Name, string>, FieldProps<Name>] {
  const [typed, setTyped] = useState(initial);
  const trimmed = Object.entries<string>(typed).map(([name, value]) => [name, value.trim()]);
  return [
    Object.fromEntries(trimmed) as Record<Name, string>,
    (name) => ({ value: typed[name], set: (value) => setTyped((before) => ({ ...before, [name]: value })) }),
  ];
}
