/** A token reads the store directly, where a permission for a namespace also covers its history. */
export const sharedHistoryNotice =
  'the tokens of apps that use this namespace can read all its retained releases and their comments, ' +
  'including those from before it was shared; rotate any secret that it ever contained';
