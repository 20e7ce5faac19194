import { allows, type ConfigRole, type Scope } from '@conclave/center-api';
import { useQuery } from '@tanstack/react-query';
import { type ComponentProps, type ReactElement } from 'react';
import { read } from '../center.js';
import { useTexts } from '../texts/texts.js';
import { useConnection } from './connection.js';

/** The permission that a control requires. The center checks it again. */
export type Needs = 'root' | { readonly role: ConfigRole; readonly scope: Scope };

/** For a control that changes several namespaces: the role in the first one where the user lacks it. */
export function useNeedsAll(role: ConfigRole, scopes: readonly Scope[]): Needs {
  const { grants = [] } = useQuery(read.session()).data ?? {};
  return { role, scope: scopes.find((scope) => !allows(grants, role, scope)) ?? scopes[0] ?? {} };
}

/** The reason why the user cannot use a control; undefined when they can. */
export function useDenial(needs: Needs | undefined): string | undefined {
  const { say } = useTexts();
  const { data: session } = useQuery(read.session());
  if (needs === undefined || session === undefined) return undefined;
  if (needs === 'root') return session.isAdministrator === true ? undefined : say('needsRoot');
  if (allows(session.grants, needs.role, needs.scope)) return undefined;
  const { env = '*', app = '*', namespace = '*' } = needs.scope;
  return say('needsRole', { role: needs.role, place: `${env}/${app}/${namespace}` });
}

/** A button that changes data. It is disabled, with the reason, when the user lacks the role or the center is unreachable. */
export function WriteButton({
  disabled = false,
  title,
  needs,
  ...button
}: ComponentProps<'button'> & { readonly needs?: Needs }): ReactElement {
  const { say } = useTexts();
  const { isLost } = useConnection();
  const reason = useDenial(needs) ?? (isLost ? say('offline') : undefined);
  return (
    <button type="button" {...button} disabled={disabled || reason !== undefined} title={reason ?? title} />
  );
}
