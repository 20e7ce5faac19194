import { type Example, ns } from '../isolation/example.js';

const draftSave = 'It only saves a draft. The release names the editors.';
const login = 'It begins or ends a session, which changes no setting and no permission.';

/** The write routes that need no audit entry, each with the reason. */
export const auditExemptions: Readonly<Partial<Record<Example['route'], string>>> = {
  [`PATCH ${ns}/draft`]: draftSave,
  [`PUT ${ns}/draft`]: draftSave,
  [`POST ${ns}/secrets`]: draftSave,
  'POST /session': login,
  'DELETE /session': login,
  'POST /session/pipeline': login,
  'POST /session/cli': 'It has no effect until a user confirms the login, which is audited.',
  'POST /requests/{id}/outcome':
    "It only stops the caller's own request, whose changes have their own entries.",
};
