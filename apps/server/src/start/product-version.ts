/** The version of this program, as in its package.json. Clients of etcd are told another version. */
export const productVersion = '0.7.0';
