import {
  changedKeysOf,
  hasKeyNotes,
  type NamespaceName,
  type Progress,
  progressOfChange,
} from '@conclave/center-api';
import { useQuery } from '@tanstack/react-query';
import { read } from '../../data/center.js';

/** The progress of a namespace's current release, with only the overrides and restarts that concern its changed keys. */
export function useReleaseProgress(name: NamespaceName): Progress | undefined {
  const { data: all } = useQuery(read.progress(name.env, name.app));
  const progress = all?.find(({ namespace }) => namespace === name.namespace);
  const { data: detail, isError } = useQuery({
    ...read.release(name, progress?.release ?? ''),
    enabled: progress !== undefined && hasKeyNotes(progress),
  });
  if (progress === undefined || isError) return progress;
  return progressOfChange(progress, detail === undefined ? [] : changedKeysOf(detail));
}
