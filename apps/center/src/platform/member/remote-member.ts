import { CenterError } from '@conclave/center-api';
import { type AdminMethod, type ClusterApi, isConclaveError } from '@conclave/client';
import { etcdserverpb as pb } from '@conclave/protocol';
import { type Member, type RemoteStore } from '../runtime/runtime.js';
import { RejectedCallError } from '../store/store-errors.js';

interface Codec {
  encode(message: never): { finish(): Uint8Array };
  decode(bytes: Uint8Array): unknown;
}

const codecs = pb as unknown as Readonly<Record<string, Codec | undefined>>;
const refusal = /^(?:User|Role|Permission)(?:AlreadyExist|NotFound|NotGranted)|^InvalidAuthMgmt$/;

/** Gives a standalone center with `--login` the user and role methods of etcd's Auth service. */
export class RemoteMember implements Member {
  readonly isPresent = true;

  constructor(
    private readonly cluster: ClusterApi,
    readonly remote: RemoteStore,
  ) {}

  async call(path: string, request: Uint8Array): Promise<Uint8Array> {
    const [, kind, verb] = /^\/etcdserverpb\.Auth\/(User|Role)(\w+)$/.exec(path) ?? [];
    const [requestCodec, responseCodec] = ['Request', 'Response'].map(
      (end) => codecs[`Auth${kind}${verb}${end}`],
    );
    if (kind === undefined || requestCodec === undefined || responseCodec === undefined) {
      const message = "a standalone config center cannot do this; use a member's own config center";
      throw new CenterError({ code: 'invalid', message });
    }
    try {
      const method = `${kind.toLowerCase()}${verb}` as AdminMethod;
      const response = await this.cluster.call(method, requestCodec.decode(request) as never);
      return responseCodec.encode(response as never).finish();
    } catch (error) {
      if (!isConclaveError(error) || !refusal.test(error.reason ?? '')) throw error;
      throw new RejectedCallError(error, error.reason);
    }
  }
}
