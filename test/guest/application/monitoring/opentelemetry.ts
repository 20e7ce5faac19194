import { trace } from '@opentelemetry/api';
import { OTLPTraceExporter } from '@opentelemetry/exporter-trace-otlp-http';
import { registerInstrumentations } from '@opentelemetry/instrumentation';
import { HttpInstrumentation } from '@opentelemetry/instrumentation-http';
import { NestInstrumentation } from '@opentelemetry/instrumentation-nestjs-core';
import { BatchSpanProcessor, NodeTracerProvider } from '@opentelemetry/sdk-trace-node';
import { register } from 'node:module';
import { pathToFileURL } from 'node:url';
import { servingSpan } from '../../protocol.js';
import { host, setup, shape } from '../setup.js';
import { tools } from '../tools.js';

if (shape.format === 'module') register('@opentelemetry/instrumentation/hook.mjs', pathToFileURL('./'));

const exporter = new OTLPTraceExporter({
  url: `http://${host}:${setup.collectorPort}/${setup.id}/v1/traces`,
});
const provider = new NodeTracerProvider({ spanProcessors: [new BatchSpanProcessor(exporter)] });
provider.register();
registerInstrumentations({ instrumentations: [new HttpInstrumentation(), new NestInstrumentation()] });

tools.trace = async (work) => {
  await trace.getTracer('shop').startActiveSpan(servingSpan, (span) => work().finally(() => span.end()));
  await provider.forceFlush();
};
