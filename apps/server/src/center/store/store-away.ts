/** This message also covers members that answer, but are too few for a majority. */
export const storeAway =
  'the store is unavailable; nothing was changed; try again when a majority of its members is running';
