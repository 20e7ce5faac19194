import { type KeyRight } from '@conclave/center-api';
import { useTexts } from '../../texts/texts.js';
import { keyText } from './key-text.js';

/** Lists keys, each with what may be done there. */
export function RightsList({ rights }: { readonly rights: readonly KeyRight[] }) {
  const { say } = useTexts();
  return (
    <ul className="rights">
      {rights.map((right) => (
        <li key={`${right.access} ${keyText(right)}`}>
          <span className="mono">{keyText(right)}</span>{' '}
          <span className="small dim">{say(`access_${right.access}`)}</span>
        </li>
      ))}
    </ul>
  );
}
