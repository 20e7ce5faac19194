import {
  type Progress,
  type Rotation,
  type RotationUse,
  rotationSummary,
  sameRotations,
} from '@conclave/center-api';
import { visible } from '../../table.js';
import { counted } from '../base/changes.js';

const listedMax = 10;

const uses: Readonly<Record<RotationUse, string>> = {
  open: 'it has not switched yet, or is draining an old resource',
  missing: 'it stopped reporting; check that its process has ended',
  'older-sdk': 'it is unsupported; upgrade its @conclave/client, or restart it and check its logins yourself',
  'restart-needed': 'it keeps the previous value until you restart it',
  overridden: 'it has a local value, which may be the previous one',
  'no-resource': 'it reads the value without a resource; restart it, unless it keeps no connection',
  interrupted: 'it cut off operations after its drain time; check the server for statements that still run',
  unclosed: 'closing a resource has failed; restart it',
  abandoned: 'a build with that value has timed out and still runs; restart it',
  unverified: "its new login may lack permissions of the old one; compare them, or give the pool a 'verify'",
  copied:
    'it also reads that value at another key; if that is the same credential, change it too, and restart the instance unless a resource uses that key',
  untested: "its resource has no 'verify'",
  baking: 'it runs a release that is still baking',
  'work-failed': 'work has failed with the release',
  'rolled-back': 'it has returned to an earlier value',
};

/** The rotations that this release, or a later one, has caused. Release 0 means the current one. */
export function rotationsSince(
  { rotations = [], release: current }: Progress,
  awaited: string,
): readonly Rotation[] {
  return rotations.filter(({ release }) => BigInt(release) >= BigInt(awaited === '0' ? current : awaited));
}

export function rotationLines(rotations: readonly Rotation[]): readonly string[] {
  return sameRotations(rotations).flatMap(({ paths, rotation }) => {
    const listed = rotation.instances
      .slice(0, listedMax)
      .map((each) => `    ${each.instance}${each.app === undefined ? '' : ` (${each.app})`}: ${useOf(each)}`);
    const unlisted = rotation.open + rotation.unconfirmed - listed.length;
    const more =
      unlisted > 0
        ? [`    ${counted(unlisted, 'instance')} not listed, or of apps that you cannot view`]
        : [];
    return [`  ${summaryOf(visible(paths.join(', ')), rotation)}`, ...listed, ...more];
  });
}

function useOf({ state, copies, missing, errorCodes }: Rotation['instances'][number]): string {
  if (missing !== undefined)
    return `its new login lacks ${visible(missing.join('; '))}; grant that, or roll back`;
  if (errorCodes !== undefined)
    return `queries have failed with its new login (${visible(errorCodes.join(', '))}); check its logs, or roll back`;
  const use = Object.hasOwn(uses, state) ? uses[state] : state;
  const places = copies?.map(({ namespace, path }) => `${path} in ${namespace}`).join(', ');
  return places === undefined ? use : use.replace('another key', () => visible(places));
}

function summaryOf(paths: string, rotation: Rotation): string {
  const { closed, open, unconfirmed, isSecret, release } = rotation;
  const value = `the value of ${paths} that release ${release} replaced`;
  switch (rotationSummary(rotation)) {
    case 'open':
      return `still in use: ${counted(open, 'instance')} may use ${value}; do not revoke it yet`;
    case 'lacking':
      return `not confirmed: the new login lacks permissions, so requests may be failing now; keep ${value} until you have granted them`;
    case 'failing':
      return `not confirmed: work has failed with the new value; keep ${value} until you have fixed the cause`;
    case 'rolled-back':
      return `not confirmed: release ${release} is a rollback, so an earlier value of ${paths} is in use again; do not revoke that one`;
    case 'baking':
      return `not confirmed: a rollback can still restore ${value}; check again after the bake, with \`conclave config verdict\``;
    case 'untested':
      return `not confirmed: the instances below no longer use ${value}, but the new one is untested; make a call with it before you revoke the old one, and give the resource a 'verify' for the next rotation`;
    case 'unconfirmed':
      return `not confirmed: ${counted(unconfirmed, 'instance')} may use ${value}; check before you revoke it`;
    case 'closed':
      return `closed: on ${counted(closed, 'instance')}, no resource uses ${value}${isSecret ? '; you can revoke it' : ''}`;
  }
}
