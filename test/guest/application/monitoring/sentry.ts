import * as Sentry from '@sentry/nestjs';
import { servingSpan } from '../../protocol.js';
import { host, setup } from '../setup.js';
import { tools } from '../tools.js';

Sentry.init({
  dsn: `http://key@${host}:${setup.collectorPort}/${setup.id}/1`,
  spotlight: false,
  tracesSampleRate: 1,
  // By default, Sentry keeps the process running after an unhandled rejection.
  integrations: [Sentry.onUnhandledRejectionIntegration({ mode: 'strict' })],
});

tools.trace = async (work) => {
  await Sentry.startSpan({ name: servingSpan }, work);
  await Sentry.flush();
};
