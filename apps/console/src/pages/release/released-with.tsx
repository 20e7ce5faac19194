import { type ReleaseSummary } from '@conclave/center-api';
import { parseRef } from '@conclave/config-model';
import { Link } from '@tanstack/react-router';
import { type ReactElement } from 'react';
import { isSame } from '../../data/taking.js';
import { releasePage } from '../../features/release/release-page-link.js';
import { nameOf } from '../../parts/review.js';
import { useDenials } from '../../parts/write-button.js';
import { useTexts } from '../../texts/texts.js';

/** Links to the other namespaces of a release, because their instances can reject it too. */
export function ReleasedWith({ release }: { readonly release: ReleaseSummary }): ReactElement | null {
  const { say } = useTexts();
  const denialOf = useDenials();
  const { env, group = {} } = release;
  const others = Object.entries(group)
    .map(([name, number]) => ({ ...parseRef(name), release: number }))
    .filter((each) => !isSame(each, release))
    .filter((each) => denialOf({ role: 'viewer', scope: { env, ...each } }) === undefined);
  if (others.length === 0) return null;
  return (
    <div className="notice row" style={{ flexWrap: 'wrap' }}>
      {say('releasedAlso')}
      {others.map((each) => (
        <Link key={nameOf(each)} className="button" {...releasePage(env, each)}>
          {nameOf(each)}
        </Link>
      ))}
    </div>
  );
}
