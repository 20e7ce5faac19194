import { type ClusterProblem } from '@conclave/center-api';
import { useTexts } from '../../texts/texts.js';

export function problemKey(problem: ClusterProblem): string {
  if ('app' in problem) return `${problem.kind} ${problem.env}/${problem.app}`;
  return `${problem.kind} ${'member' in problem ? problem.member : ''}`;
}

/** A problem and its remedy. */
export function Problem({ problem }: { readonly problem: ClusterProblem }) {
  const { say } = useTexts();
  const plural: { count?: number } = 'days' in problem ? { count: problem.days } : {};
  const topic = problem.kind === 'out-of-service' ? problem.cause : problem.kind;
  const { hasRetention, ...values } = { hasRetention: false, ...problem };
  const remedy = hasRetention ? 'quota-with-retention' : topic;
  return (
    <span className="grow problem">
      <strong>{say(`problem_${topic}`, { ...values, ...plural })}</strong>
      <WithCode text={say(`remedy_${remedy}`)} />
    </span>
  );
}

/** Displays the parts between backticks as code. Pass only fixed texts, because a name can contain a backtick. */
export function WithCode({ text }: { readonly text: string }) {
  return (
    <span className="dim">
      {text.split('`').map((part, index) => (index % 2 === 0 ? part : <code key={index}>{part}</code>))}
    </span>
  );
}
