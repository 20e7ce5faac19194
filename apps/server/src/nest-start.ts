// The entry file of `nest start`, which runs a module instead of calling one of its exports.
import { runServer } from './main.js';

await runServer(process.argv.slice(2), { CONCLAVE_DEFAULT_AUTO_COMPACTION_RETENTION: '24h', ...process.env });
