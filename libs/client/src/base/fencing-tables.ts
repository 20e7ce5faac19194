/** The tables of this process's SQL fencing gates. They have no entity, but a new database login needs them too. */
export const fencingTables = new Set<string>();
