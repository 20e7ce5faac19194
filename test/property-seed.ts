// By default fast-check takes its seed from the clock, so two runs of one commit would test different cases.
import * as fc from 'fast-check';

fc.configureGlobal({ seed: Number(process.env['CONCLAVE_SEED'] ?? 1) });
