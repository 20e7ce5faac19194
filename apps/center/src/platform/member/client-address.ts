/** The header with which a member tells its config center the address of a client. */
export const clientAddressHeader = 'conclave-client-address';
/** The header with which it says whether that client came over TLS: `true` or `false`. */
export const clientEncryptedHeader = 'conclave-client-encrypted';
/** The metadata with which the config center tells its member the user of a request, as UTF-8 in base64. */
export const consoleUserHeader = 'conclave-console-user';
