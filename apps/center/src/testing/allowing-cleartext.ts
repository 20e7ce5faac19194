import { CenterError, type SecretChoices } from '@conclave/center-api';

/** Writes a draft as a user does who chooses cleartext whenever the center asks about a new secret. */
export async function allowingCleartext<Result>(
  write: (choices: SecretChoices) => Promise<Result>,
): Promise<Result> {
  try {
    return await write({});
  } catch (error) {
    if (!(error instanceof CenterError) || error.paths === undefined) throw error;
    return write({ cleartextPaths: error.paths });
  }
}
