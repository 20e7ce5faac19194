// Starts applications with one lock, and lists the members of Nest that are replaced after each. It runs in a worker thread.
import 'reflect-metadata';
import { ConclaveModule, type ConclaveModuleOptions, WithLock } from '@conclave/client/nest';
import { fakeConclave } from '@conclave/client/testing';
import { type DynamicModule, Injectable, Module } from '@nestjs/common';
import * as config from '@nestjs/config';
import * as core from '@nestjs/core';
import { parentPort } from 'node:worker_threads';

@Injectable()
class Orders {
  @WithLock('orders')
  async work(): Promise<void> {}
}

@Module({ providers: [Orders] })
class AppModule {}

/** The methods and getters of every class that the packages export, and the providers behind ConfigModule. */
function members(): Map<string, unknown> {
  const [host] = Reflect.getMetadata('imports', config.ConfigModule) as object[];
  const found = new Map<string, unknown>([
    ['ConfigHostModule providers', Reflect.getMetadata('providers', host)],
  ]);
  for (const [owner, value] of Object.entries({ ...core, ...config })) {
    const { prototype = {} } = value as { readonly prototype?: object };
    for (const [name, property] of Object.entries(Object.getOwnPropertyDescriptors(prototype)))
      found.set(`${owner}.${name}`, property.value ?? Reflect.get(property, 'get'));
  }
  return found;
}

/** The methods that a provider, or Nest's record of it, hides with a property of its own. */
function replacedInObjects(modules: core.ModulesContainer): string[] {
  const objects = [...modules.values()]
    .flatMap(({ providers }) => [...providers.values()])
    .flatMap((wrapper) => [wrapper, Object(wrapper.instance) as object]);
  return [...new Set(objects)].flatMap((object) =>
    Object.keys(object)
      .filter((name) => name in Object(Object.getPrototypeOf(object)))
      .map((name) => `${object.constructor.name}.${name}`),
  );
}

const original = members();

async function replacedWith(conclave: DynamicModule): Promise<string[]> {
  const imports = [config.ConfigModule.forRoot({ ignoreEnvFile: true }), conclave];
  const app = await core.NestFactory.createApplicationContext(
    { module: AppModule, imports },
    { logger: false },
  );
  await app.get(Orders).work();
  const inClasses = [...members()]
    .filter(([name, value]) => original.get(name) !== value)
    .map(([name]) => name);
  return [...inClasses, ...replacedInObjects(app.get(core.ModulesContainer))].sort();
}

async function main(): Promise<Record<string, string[]>> {
  const { connection } = fakeConclave();
  const off: ConclaveModuleOptions = {
    ...connection,
    app: 'shop',
    configService: false,
  };
  // The applications stay open and share the classes, so each one uses more of the SDK than those before it.
  return {
    turnedOff: await replacedWith(ConclaveModule.forRoot(off)),
    turnedOffByFactory: await replacedWith(ConclaveModule.forRootAsync({ useFactory: () => off })),
    withoutApp: await replacedWith(ConclaveModule.forRoot(connection)),
    withApp: await replacedWith(ConclaveModule.forRoot({ ...connection, app: 'shop' })),
    nextToReader: await replacedWith(ConclaveModule.forRoot(connection)),
  };
}

void main().then((lists) => parentPort!.postMessage(lists));
