// The preload's cache file is named after a hash of this file's name.
exports.validate = (variables) => {
  if (variables.POOL_SIZE === undefined) throw new Error('POOL_SIZE is required');
  return variables;
};
