import { type INestApplicationContext } from '@nestjs/common';
import { LazyModuleLoader } from '@nestjs/core';
import { ClientTCP } from '@nestjs/microservices';
import assert from 'node:assert/strict';
import { get, type IncomingMessage } from 'node:http';
import { text } from 'node:stream/consumers';
import { firstValueFrom } from 'rxjs';
import { Billing } from './billing.module.js';
import { jobQueue, type JobQueue } from './job-queue.js';
import { track } from './journal.js';
import { reached } from './milestones.js';
import { ending, host, setup, shape } from './setup.js';
import { Work } from './work.js';

const hasRequests = shape.kind === 'http' || shape.kind === 'hybrid';
const hasMessages = shape.kind === 'microservice' || shape.kind === 'hybrid';

/** Calls each handler once, and waits for the results. */
export async function serve(app: INestApplicationContext): Promise<void> {
  await app.get(Work).perform('direct call');
  if (hasRequests) await track('request', async () => assert.equal(await request('/orders/one'), 'one'));
  if (hasMessages) await sendMessage('message');
  if (shape.queue) await app.get<JobQueue>(jobQueue).runJobs();
  await app.get(Billing).runJobs();
  if (shape.lazyModule) await track('lazy report', () => callLazyModule(app));
}

/** Starts the work that is in progress when the shutdown begins. */
export async function startLastWork(app: INestApplicationContext): Promise<void> {
  if (ending.hasBusyLock) app.get(Work).startBusyWait();
  else await app.get(Work).startInBackground();
  if (shape.queue) await app.get<JobQueue>(jobQueue).startLastJob();
  if (hasRequests) await Promise.race([request('/last'), reached('last request received')]);
}

export async function sendMessage(name: string): Promise<void> {
  const client = new ClientTCP({ host, port: setup.messagePort });
  await track(name, async () => {
    const response = await firstValueFrom(client.send<string>('order', name)).catch(JSON.stringify);
    assert.equal(response, name);
  });
  client.close();
}

async function request(path: string): Promise<string> {
  const response = await new Promise<IncomingMessage>((resolve, reject) => {
    get({ host, port: setup.httpPort, path, agent: false }, resolve).once('error', reject);
  });
  return text(response);
}

async function callLazyModule(app: INestApplicationContext): Promise<void> {
  const { ReportsModule, ReportsService } = await import('./reports.module.js');
  const reports = await app.get(LazyModuleLoader).load(() => ReportsModule);
  await reports.get(ReportsService).report('lazy report', app.get(Work));
}
