import { type StoreClient } from '@conclave/center-api';
import { useTexts } from '../../texts/texts.js';

/** Tells whether programs have a login, and how many of them have none. */
export function LoginState({ clients }: { readonly clients: readonly StoreClient[] }) {
  const { say } = useTexts();
  const without = clients.filter(({ login }) => login !== 'right');
  const isWrong = without.some(({ login }) => login === 'wrong');
  const isRefused = clients.some(({ refusal }) => refusal !== undefined);
  if (without.length === 0) {
    const users = [...new Set(clients.map(({ user = '' }) => user))];
    return isRefused ? (
      <span className="chip bad">{say('lacksRight')}</span>
    ) : (
      <span className="dim mono" title={users.join(', ')}>
        {users.length === 1 ? users[0] : say('userCount', { count: users.length })}
      </span>
    );
  }
  const text =
    without.length < clients.length
      ? say('someWithout', { count: without.length, all: clients.length })
      : say(isWrong ? 'wrongLogin' : 'noLogin');
  return <span className={`chip ${isWrong || isRefused ? 'bad' : 'warn'}`}>{text}</span>;
}
