/** The text for an instance that a trial or a rollout has selected. The API reports both as `trial`. */
export function selectionLabel(trial: string): 'onRollout' | 'onTrial' {
  return trial.startsWith('rollout:') ? 'onRollout' : 'onTrial';
}
