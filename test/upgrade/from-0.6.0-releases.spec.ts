// @slow
import { latestRelease as commit } from '../members/released-program.js';
import { continuedBakes, sharedProcess, verdicts } from './chapters/bakes.js';
import { checkNotes } from './chapters/check-notes.js';
import { dailyCommands } from './chapters/daily-commands.js';
import { releaseRules } from './chapters/release-rules.js';
import { sharedMachine } from './chapters/shared-machine.js';
import { unfinishedChanges } from './chapters/unfinished-changes.js';
import { story } from './story.js';

story(commit, () => {
  releaseRules(commit);
  dailyCommands(commit);
  verdicts(commit);
  continuedBakes(commit);
  sharedProcess(commit);
  sharedMachine(commit);
  unfinishedChanges(commit);
  checkNotes(commit);
});
