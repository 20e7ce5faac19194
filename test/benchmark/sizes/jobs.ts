import { type Job } from './job.js';
import { leaseJobs } from './lease-jobs.js';
import { queueJobs } from './queue-jobs.js';
import { readJobs } from './read-jobs.js';
import { stateJobs } from './state-jobs.js';
import { topicJobs } from './topic-jobs.js';
import { writeJobs } from './write-jobs.js';

export const jobs: readonly Job[] = [
  ...topicJobs,
  ...queueJobs,
  ...stateJobs,
  ...readJobs,
  ...writeJobs,
  ...leaseJobs,
];
