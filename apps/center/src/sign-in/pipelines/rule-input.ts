import { type CreatePipelineRule, type PipelineRule } from '@conclave/center-api';
import { invalid } from '../../identity/users/user-input.js';
import { checkProviderUrl } from '../provider/issuers.js';
import { defaultIssuers } from './ci-claims.js';

/** Completes a rule. All customers of a provider share its issuer and choose any audience, so these two prove nothing. */
export function ruleOf(input: CreatePipelineRule): PipelineRule {
  const { name, provider, audience, project } = input;
  const issuer = input.issuer || defaultIssuers[provider];
  const user = input.user || `pipeline:${name}`;
  if (!/^\w[\w.-]{0,63}$/.test(name))
    throw invalid(
      'name',
      "a rule's name has up to 64 letters, digits, '.', '_' or '-', and begins with a letter or digit",
    );
  if (!/^pipeline:\w[\w.-]{0,63}$/.test(user))
    throw invalid('user', "a pipeline's user has a name such as pipeline:shop");
  checkProviderUrl(issuer);
  if (!/^[1-9]\d{0,19}$/.test(project))
    throw invalid(
      'project',
      'use the numeric ID of the repository or project, because its name can pass to another owner',
    );
  const minutes = input.minutes ?? 60;
  return { name, provider, issuer, audience, project, ...conditionsOf(input), user, minutes };
}

function conditionsOf(
  input: CreatePipelineRule,
): Pick<PipelineRule, 'ref' | 'environment' | 'workflow' | 'allowsUnprotected'> {
  const [ref, environment] = [input.ref, input.environment].map((text) => text || undefined);
  if (ref === undefined && environment === undefined)
    throw invalid('ref', 'a rule needs a ref or an environment, or every branch could log in');
  if (ref !== undefined && !/^refs\/(?:heads|tags)\/[^\s*]+\*?$/.test(ref))
    throw invalid(
      'ref',
      'use a full ref such as refs/heads/main, or the beginning of a name such as refs/tags/v*',
    );
  if (environment?.includes('*') === true)
    throw invalid('environment', 'name one environment, without wildcards');
  if (ref !== undefined && input.allowsUnprotected === true)
    throw invalid(
      'allowsUnprotected',
      'only a rule without a ref can allow unprotected jobs; omit one of them',
    );
  const allowsUnprotected = ref === undefined ? input.allowsUnprotected === true : undefined;
  return { ref, environment, workflow: workflowOf(input), allowsUnprotected };
}

/** An empty path is rejected, because an unset shell variable must not remove the condition. */
function workflowOf({ provider, workflow }: CreatePipelineRule): string | undefined {
  if (typeof workflow !== 'string') return undefined;
  const [pattern, example] =
    provider === 'github'
      ? [/^\.github\/workflows\/[^/*@]+\.ya?ml$/, '.github/workflows/release.yml']
      : [/^(?!\.?\/)[^*@]+\.ya?ml$/, '.gitlab-ci.yml'];
  if (pattern.test(workflow)) return workflow;
  throw invalid('workflow', `use the path of one workflow file in the repository, such as ${example}`);
}
