import { type NamespaceName } from '@conclave/center-api';
import { useQuery } from '@tanstack/react-query';
import { Link } from '@tanstack/react-router';
import { type ReactElement } from 'react';
import { read } from '../center.js';
import { isSame } from '../instances/taking.js';
import { useTexts } from '../texts/texts.js';

/** Links to the other namespaces of a recent release, because their instances can reject it too. */
export function ReleasedWith({ name }: { readonly name: NamespaceName }): ReactElement | null {
  const { say } = useTexts();
  const { env } = name;
  const others = useQuery(read.activity(env))
    .data?.map(({ releases = [] }) => releases.filter(({ isInForce }) => isInForce))
    .find((releases) => releases.some((each) => isSame(each, name)))
    ?.filter((each) => !isSame(each, name));
  if (others === undefined || others.length === 0) return null;
  return (
    <div className="notice row" style={{ flexWrap: 'wrap' }}>
      {say('releasedAlso')}
      {others.map(({ app, namespace }) => (
        <Link
          key={`${app}/${namespace}`}
          className="button"
          to="/$env/$app/$namespace/released"
          params={{ env, app, namespace }}
        >
          {app} / {namespace}
        </Link>
      ))}
    </div>
  );
}
