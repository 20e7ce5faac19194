const coordination = 'It changes no configuration, and the store simulator checks locks and elections.';

/** The write routes that no operation uses, each with the reason. */
export const exemptRoutes: Readonly<Record<string, string>> = {
  'POST /locks/force-release': coordination,
  'POST /elections/step-down': coordination,
};
