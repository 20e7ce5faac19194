import {
  outcomesCapability,
  rotationChecksCapability,
  rotationsCapability,
  sourcesCapability,
  stopCapability,
} from '@conclave/config-model';

/** The optional protocols that this SDK implements. A config center of 0.6.0 uses one only with instances that report it. */
export const capabilities: readonly string[] = [
  'rollouts',
  'secrets',
  stopCapability,
  sourcesCapability,
  outcomesCapability,
  rotationsCapability,
  rotationChecksCapability,
];
