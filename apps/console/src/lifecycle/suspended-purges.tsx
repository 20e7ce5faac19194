import { type DeletedObject, type Suspension } from '@conclave/center-api';
import { objectName, tombstoneKey } from '@conclave/config-model';
import { useQuery } from '@tanstack/react-query';
import { Link } from '@tanstack/react-router';
import { useTexts } from '../texts/texts.js';
import { ago } from '../texts/time.js';
import { deletedQuery } from './lifecycle-queries.js';

export function useSuspendedPurges(): readonly DeletedObject[] {
  const { data = [] } = useQuery(deletedQuery());
  return data.filter(({ state }) => state === 'suspended');
}

export function useSuspensionText(): (suspension: Suspension) => string {
  const { say, language } = useTexts();
  return ({ at, env = '', app, instance, namespace }) => {
    const time = ago(at, language);
    if (app === undefined) return say('suspendedByOthers', { time });
    return say('suspendedBy', { name: [app, instance ?? namespace].filter(Boolean).join('/'), env, time });
  };
}

/** Rows for "Needs attention". */
export function SuspendedPurges({ suspended }: { readonly suspended: readonly DeletedObject[] }) {
  const { say } = useTexts();
  return suspended.map(({ object }) => (
    <Link key={tombstoneKey(object)} to="/-/deleted">
      <span className="dot warn" />
      <span className="grow">
        {say('deletedButUsed', { kind: say(`object_${object.kind}`), name: objectName(object) })}
      </span>
    </Link>
  ));
}
