import {
  CenterError,
  type CreateAdministrator,
  type EnableAuthentication,
  type Securing as Secured,
} from '@conclave/center-api';
import { Inject, Injectable } from '@nestjs/common';
import { type Principal } from '../../platform/access/principal.js';
import { Accounts } from '../../platform/member/accounts.js';
import { StoreClients } from '../../platform/member/store-clients.js';
import { StoreUsers } from '../../platform/member/store-users.js';
import { StoreWriter } from '../../platform/store/store-writer.js';
import { FirstAdministrator } from './first-administrator.js';
import { checkPassword } from './user-input.js';

/** The user without whom authentication cannot be enabled, and the role that may do everything. */
const root = 'root';

/** Leads from a store that is open to everybody to one with users. */
@Injectable()
export class SecuringService {
  constructor(
    private readonly accounts: Accounts,
    private readonly users: StoreUsers,
    private readonly clients: StoreClients,
    private readonly writer: StoreWriter,
    /** Undefined when the member also serves a store without users. */
    @Inject(FirstAdministrator) private readonly first: FirstAdministrator | undefined,
  ) {}

  async read(principal: Principal): Promise<Secured> {
    principal.checkAdministrator();
    return this.state();
  }

  private async state(): Promise<Secured> {
    const [{ isEnabled, roles }, { clients, ...coverage }] = await Promise.all([
      this.accounts.describe(root, true),
      this.clients.list(),
    ]);
    return {
      isEnabled,
      hasAdministrator: roles.includes(root),
      clients: clients.map(({ client }) => client),
      ...coverage,
    };
  }

  /**
   * @throws CenterError (rejects): `conflict` when there is an administrator, `invalid` for an unusable password,
   * `forbidden` without the right link.
   */
  async createAdministrator({ password, link }: CreateAdministrator): Promise<Secured> {
    const { exists, roles, isEnabled } = await this.accounts.describe(root, true);
    if (isEnabled || (this.first === undefined && roles.includes(root))) {
      const message = `an administrator already exists; log in as ${root}, or change that user's password: conclave user passwd ${root}`;
      throw new CenterError({ code: 'conflict', message });
    }
    checkPassword(password);
    const make = async (): Promise<void> => {
      // An earlier attempt may have been interrupted.
      if (exists) await this.users.changePassword(root, password);
      else await this.users.addUser(root, password);
      if (!roles.includes(root)) await this.users.grantRole(root, root);
      if (this.first !== undefined) await this.users.enableAuthentication();
      // The link proves who the caller is. Without one, anybody can make this request.
      const actor = { kind: 'person', name: root, verified: this.first !== undefined } as const;
      await this.writer.recordApplied(actor, { action: 'administrator-created', subject: root });
      if (this.first !== undefined)
        await this.writer.recordApplied(actor, { action: 'authentication-enabled' });
    };
    await (this.first === undefined ? make() : this.first.use(link, make));
    return this.state();
  }

  /** @throws CenterError (rejects) `conflict` when more clients would be shut out than the caller allows. */
  async enable(principal: Principal, { mayShutOut = 0 }: EnableAuthentication): Promise<Secured> {
    principal.checkAdministrator();
    const now = await this.state();
    if (now.isEnabled) return now;
    if (!now.hasAdministrator) {
      const message = 'no administrator exists who could log in afterwards; create one first';
      throw new CenterError({ code: 'invalid', message });
    }
    const open = now.clients.filter(({ login }) => login !== 'right').length;
    if (open > mayShutOut) {
      const message = `${open} clients have no valid credentials and would lose access; give them tokens, or confirm that they may lose access`;
      throw new CenterError({ code: 'conflict', message });
    }
    await this.users.enableAuthentication();
    await this.writer.recordApplied(principal.actor, { action: 'authentication-enabled' });
    return this.state();
  }
}
