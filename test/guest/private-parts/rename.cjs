// Loaded with --require. Renames the words in RENAMED wherever Nest or BullMQ has them.
const Module = process.getBuiltinModule('node:module');

const words = new RegExp(`\\b(?:${process.env.RENAMED})\\b`, 'g');
const compile = Module.prototype._compile;

Module.prototype._compile = function (source, path, ...rest) {
  const isRenamed = /node_modules[\\/](?:@nestjs|bullmq)[\\/]/.test(path);
  return compile.call(this, isRenamed ? source.replaceAll(words, '$&Renamed') : source, path, ...rest);
};
