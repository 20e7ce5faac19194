import { leavesOf, valuePathOf, type Values } from '../model/values.js';
import { ns, type Request } from '../world/api.js';
import { nameOf, type Place } from '../world/cast.js';

interface EditBody {
  readonly set?: Readonly<Record<string, unknown>>;
  readonly remove?: readonly string[];
  readonly secrets?: readonly { readonly path: string; readonly value?: string }[];
  readonly cleartext?: boolean;
  readonly encrypt?: readonly string[];
}

/** What a request asks to change in a draft. */
export interface Edit extends Place {
  /** The new cleartext of each leaf. */
  readonly leaves: Values;
  /** The paths that it sets, removes or encrypts. */
  readonly paths: readonly string[];
  readonly isSecret: boolean;
  readonly asksForCleartext: boolean;
  /** True when it may replace the value at a path. A list counts as one value. */
  touches(place: Place, path: string): boolean;
}

export function editOf({ route, params = {}, body, meaning }: Request): Edit | undefined {
  if (meaning === undefined && route !== `PATCH ${ns}/draft` && route !== `POST ${ns}/secrets`)
    return undefined;
  const {
    set = {},
    remove = [],
    secrets = [],
    encrypt = [],
    cleartext = false,
  } = (meaning ?? body) as EditBody;
  const { env, app, namespace } = params;
  const name = nameOf({ app, namespace });
  const entries = [...Object.entries(set), ...secrets.map(({ path, value }) => [path, value] as const)];
  const paths = [...entries.map(([path]) => path), ...remove].map(leafPathOf);
  const values = entries
    .filter(([, value]) => value !== undefined)
    .map(([path, value]) => [leafPathOf(path), value] as const);
  return {
    ...{
      env,
      name,
      paths,
      leaves: leavesOf(new Map(values)),
      isSecret: secrets.length + encrypt.length > 0,
      asksForCleartext: cleartext,
    },
    touches: (place, path) =>
      place.env === env && place.name === name && paths.map(valuePathOf).includes(valuePathOf(path)),
  };
}

/** Requests write `replicas.0.host` for `replicas[0].host`. */
function leafPathOf(path: string): string {
  return path.replace(/\.(\d+)/g, '[$1]');
}
