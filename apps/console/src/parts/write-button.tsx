import './denial.css';
import { allows, type ConfigRole, type Scope } from '@conclave/center-api';
import { useQuery } from '@tanstack/react-query';
import { type ComponentProps, createContext, type HTMLAttributes, type ReactElement, use } from 'react';
import { read } from '../data/center.js';
import { useTexts } from '../texts/texts.js';
import { useConnection } from './connection.js';

/** The permission that a control requires. The center checks it again. */
export type Needs = 'root' | { readonly role: ConfigRole; readonly scope: Scope; readonly editsDraft?: true };

/** The reason why controls that edit a draft are disabled: those that need the role editor, or set `editsDraft`. */
export const EditLock = createContext<string | undefined>(undefined);

/** What managing an app's tokens and roles requires. */
export function appAdmin({ env, app }: { readonly env: string; readonly app: string }): Needs {
  return { role: 'admin', scope: { env, app, namespace: '*' } };
}

/** For a control that changes several namespaces: the role in the first one where the user lacks it. */
export function useNeedsAll(role: ConfigRole, scopes: readonly Scope[]): Needs {
  const { grants = [] } = useQuery(read.session()).data ?? {};
  return { role, scope: scopes.find((scope) => !allows(grants, role, scope)) ?? scopes[0] ?? {} };
}

/** Like {@link useDenial}, for any number of controls. */
export function useDenials(): (needs: Needs | undefined) => string | undefined {
  const { say } = useTexts();
  const { data: session } = useQuery(read.session());
  const lock = use(EditLock);
  return (needs) => {
    if (needs === undefined || session === undefined) return undefined;
    if (needs === 'root') return session.isAdministrator === true ? undefined : say('needsRoot');
    const { env = '*', app = '*', namespace = '*' } = needs.scope;
    const editsDraft = needs.role === 'editor' || needs.editsDraft === true;
    if (allows(session.grants, needs.role, needs.scope)) return editsDraft ? lock : undefined;
    return say('needsRole', { role: needs.role, place: `${env}/${app}/${namespace}` });
  };
}

/** The reason why the user cannot use a control; undefined when they can. */
export function useDenial(needs: Needs | undefined): string | undefined {
  return useDenials()(needs);
}

/**
 * Disables a button or link with a reason. Unlike with `disabled`, it can still get the focus, which shows the
 * reason and makes screen readers announce it.
 */
export function deniedProps(
  reason: string,
): HTMLAttributes<HTMLElement> & { readonly 'data-reason': string } {
  return {
    'aria-disabled': true,
    'aria-description': reason,
    'data-reason': reason,
    title: reason,
    tabIndex: 0,
    onClick: (event) => {
      // This also stops a form that Enter submits.
      event.preventDefault();
      event.stopPropagation();
      // Safari does not focus a clicked button.
      event.currentTarget.focus();
    },
  };
}

/** A button that is disabled while there is a `reason`. */
export function ReasonButton({
  reason,
  ...button
}: ComponentProps<'button'> & { readonly reason: string | undefined }): ReactElement {
  return (
    <button
      type="button"
      {...button}
      {...(reason === undefined ? {} : { ...deniedProps(reason), disabled: false })}
    />
  );
}

/** A button that changes data. It is disabled, with the reason, when the user lacks the role or the center is unreachable. */
export function WriteButton({
  needs,
  ...button
}: ComponentProps<'button'> & { readonly needs?: Needs }): ReactElement {
  const { say } = useTexts();
  const { isLost } = useConnection();
  const offline = isLost ? { disabled: true, title: say('offline') } : {};
  return <ReasonButton {...button} {...offline} reason={useDenial(needs)} />;
}
