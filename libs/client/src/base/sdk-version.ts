/** The version in package.json. A test compares the two. */
export const sdkVersion = '0.7.0';
