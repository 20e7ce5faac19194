import { type CiProvider, type PipelineRule } from '@conclave/center-api';
import { type Actor } from '@conclave/config-model';
import { type Claims, textOf } from '../provider/claims.js';

/** What a CI provider's token says about a job. Missing claims are empty. */
export interface CiJob {
  readonly project: string;
  readonly ref: string;
  readonly environment: string;
  /** The path of the file that defines the run. Empty if that file is in another project. */
  readonly workflow: string;
  /** Why a user who cannot change protected code may control the job, and the remedy. */
  readonly unprotectedReason: string | undefined;
  /** Undefined if the token does not say who triggered the run. */
  readonly run: Actor['run'];
}

export const defaultIssuers: Readonly<Record<CiProvider, string>> = {
  github: 'https://token.actions.githubusercontent.com',
  gitlab: 'https://gitlab.com',
};

export function jobOf(rule: PipelineRule, claims: Claims): CiJob {
  const claim = (name: string): string => {
    const value = claims[name];
    return typeof value === 'string' || typeof value === 'number' || value === true ? String(value) : '';
  };
  return (rule.provider === 'github' ? githubJob : gitlabJob)(siteOf(rule), claim);
}

/** The URL of the provider's pages. GitHub issues tokens from another host or path. */
export function siteOf({ provider, issuer }: PipelineRule): string {
  if (provider === 'gitlab') return issuer.replace(/\/$/, '');
  const { origin } = new URL(issuer);
  return origin === defaultIssuers.github ? 'https://github.com' : origin.replace('//token.actions.', '//');
}

export function matches({ project, ref, environment, workflow }: PipelineRule, job: CiJob): boolean {
  const isRef =
    ref === undefined || (ref.endsWith('*') ? job.ref.startsWith(ref.slice(0, -1)) : job.ref === ref);
  const isEnvironment = environment === undefined || job.environment === environment;
  const isWorkflow = workflow === undefined || job.workflow === workflow;
  return job.project === project && isRef && isEnvironment && isWorkflow;
}

/** Only an explicit false rejects a job, so that rules stored by earlier releases keep working. */
export function rejectionOf({ allowsUnprotected }: PipelineRule, job: CiJob): string | undefined {
  return allowsUnprotected === false ? job.unprotectedReason : undefined;
}

function githubJob(site: string, claim: (name: string) => string): CiJob {
  // This event carries the ref of the target branch, although anyone's pull request triggers it.
  const isTarget = claim('event_name') === 'pull_request_target';
  return {
    project: claim('repository_id'),
    ref: isTarget ? 'pull_request_target' : claim('ref'),
    environment: claim('environment'),
    workflow: pathIn(claim('workflow_ref'), `${claim('repository')}/`),
    unprotectedReason: isTarget
      ? 'its event is pull_request_target; run the job for another event'
      : undefined,
    run: runOf(
      claim('actor_id'),
      claim('actor'),
      `${site}/${claim('repository')}/actions/runs/${claim('run_id')}`,
    ),
  };
}

function gitlabJob(site: string, claim: (name: string) => string): CiJob {
  const url = `${site}/${claim('project_path')}/-/pipelines/${claim('pipeline_id')}`;
  // `ref` alone would let a tag pass for the branch of the same name.
  const ref =
    claim('ref_path') || `refs/${claim('ref_type') === 'branch' ? 'heads' : 'tags'}/${claim('ref')}`;
  const isProtected = [claim('ref_protected'), claim('environment_protected')].includes('true');
  return {
    project: claim('project_id'),
    // Before GitLab 18.2.2, a fork's merge request could have the fork's branch name and the target's project ID.
    ref: claim('pipeline_source') === 'merge_request_event' ? 'merge_request_event' : ref,
    environment: claim('environment'),
    workflow: pathIn(
      claim('ci_config_ref_uri'),
      `${site.replace(/^\w+:\/\//, '')}/${claim('project_path')}//`,
    ),
    unprotectedReason: isProtected
      ? undefined
      : 'neither its ref nor its environment is protected; run the job from a protected branch',
    run: runOf(claim('user_id'), claim('user_login'), url),
  };
}

/** Reads `PREFIX PATH@REF`. With a second `@refs/`, a file's name could imitate the end of another path. */
function pathIn(reference: string, prefix: string): string {
  const [file = '', ...refs] = reference.split('@refs/');
  return refs.length === 1 && file.startsWith(prefix) ? file.slice(prefix.length) : '';
}

/** The login has the ID, because renaming an account must not escape its link. */
function runOf(id: string, name: string, url: string): Actor['run'] {
  if (!/^\d{1,20}$/.test(id)) return undefined;
  const { hostname, href } = new URL(url);
  return { login: `ci:${hostname}:${id}`, name: textOf(name) ?? id, url: href.slice(0, 500) };
}
