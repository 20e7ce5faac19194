import { CenterError, type CreatePipelineRule, type PipelineRule } from '@conclave/center-api';
import { compare, op } from '@conclave/client';
import { Injectable } from '@nestjs/common';
import { identityKey, IdentityRows, putRow } from '../../platform/access/identity-rows.js';
import { type Principal } from '../../platform/access/principal.js';
import { audited } from '../../platform/audit-log/audit-entry.js';
import { StoreUsers } from '../../platform/member/store-users.js';
import { tolerate } from '../../platform/store/store-errors.js';
import { StoreWriter } from '../../platform/store/store-writer.js';
import { defaultIssuers } from '../pipelines/ci-claims.js';
import { ruleOf } from '../pipelines/rule-input.js';
import { Issuers } from '../provider/issuers.js';
import { checkLoggedInRoot } from './check-root.js';

/** Manages the rules by which pipelines log in. */
@Injectable()
export class RuleService {
  constructor(
    private readonly rows: IdentityRows,
    private readonly issuers: Issuers,
    private readonly users: StoreUsers,
    private readonly writer: StoreWriter,
  ) {}

  async list(principal: Principal): Promise<readonly PipelineRule[]> {
    principal.checkAdministrator();
    return (await this.rows.list('rules')).map(({ row }) => row);
  }

  async create(principal: Principal, input: CreatePipelineRule): Promise<PipelineRule> {
    checkLoggedInRoot(principal);
    const rule = ruleOf(input);
    const { name, provider, issuer, project, ref, environment, workflow, allowsUnprotected, user } = rule;
    if ((await this.rows.get('rules', name)) !== undefined) throw alreadyExists(name);
    if (issuer !== defaultIssuers[provider]) await this.issuers.checked(issuer);
    await this.users.addUser(user, undefined).catch(tolerate('UserAlreadyExist'));
    const exception = allowsUnprotected === true && 'allow-unprotected';
    const detail = [user, issuer, project, ref, environment, workflow, exception].filter(Boolean).join(' ');
    const revision = await this.writer.commit(
      [compare.missing(identityKey('rules', name))],
      [
        putRow('rules', name, rule),
        audited(principal.actor, { action: 'pipeline-rule-created', subject: name, detail }),
      ],
    );
    if (revision === undefined) throw alreadyExists(name);
    return rule;
  }

  async delete(principal: Principal, name: string): Promise<void> {
    checkLoggedInRoot(principal);
    const key = identityKey('rules', name);
    const audit = audited(principal.actor, { action: 'pipeline-rule-deleted', subject: name });
    if ((await this.writer.commit([compare.exists(key)], [op.delete(key), audit])) !== undefined) return;
    const message = `there is no pipeline rule '${name}'; nothing was changed; to list rules, run: conclave config pipeline list`;
    throw new CenterError({ code: 'not-found', message });
  }
}

function alreadyExists(name: string): CenterError {
  const message = `the pipeline rule '${name}' already exists; remove it first, or choose another name`;
  return new CenterError({ code: 'already-exists', field: 'name', message });
}
