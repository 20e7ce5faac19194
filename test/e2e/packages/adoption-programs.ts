/** Small CommonJS programs next to the example's own, by file name. Each prints JSON lines. */
export const programs: Readonly<Record<string, string>> = {
  'print.js': `console.log(JSON.stringify(process.env));`,

  'idle.js': `
    setInterval(() => undefined, 1_000);
    console.log('{}');`,

  'mixed.module.js': `
    const { configClass } = require('@conclave/client');
    const { ConclaveModule } = require('@conclave/client/nest');
    const { Module } = require('@nestjs/common');
    const { ConfigModule } = require('@nestjs/config');

    const TokenConfig = configClass({
      name: 'TokenConfig',
      namespace: 'env',
      properties: { ttl: { path: 'JWT_TTL_SECONDS', parse: Number } },
      validate: ({ ttl }) => (ttl <= 3600 ? { value: { ttl } } : { violations: ['ttl: at most one hour'] }),
    });
    class Provider {
      constructor() {
        console.log('provider started');
      }
    }
    class MixedModule {}
    Module({
      imports: [
        ConfigModule.forRoot(),
        ConclaveModule.forRoot({ isGlobal: true }),
        ConclaveModule.forFeature([TokenConfig]),
      ],
      providers: [Provider],
    })(MixedModule);
    exports.MixedModule = MixedModule;`,

  'mixed.js': `
    const { ConfigService } = require('@nestjs/config');
    const { NestFactory } = require('@nestjs/core');
    const { MixedModule } = require('./mixed.module.js');

    NestFactory.createApplicationContext(MixedModule, { logger: ['error', 'warn'] }).then((app) => {
      const config = app.enableShutdownHooks().get(ConfigService);
      const print = () =>
        console.log(
          JSON.stringify({
            service: config.get('JWT_SECRET'),
            variable: process.env.JWT_SECRET,
            live: config.get('BANNER'),
          }),
        );
      process.stdin.on('data', print);
      print();
    });`,

  'configs/load.js': `
    exports.default = () => {
      if (Number(process.env.PORT) > 65535) throw new Error('PORT is too large');
      return { port: Number(process.env.PORT) };
    };`,

  'configs/port.config.js': `
    const { registerAs } = require('@nestjs/config');

    const port = process.env.PORT;
    exports.default = registerAs('server', () => {
      globalThis.seenPort = port;
      if (Number(port) > 65535) throw new Error('PORT is too large');
    });`,

  'configs/auth/jwt.config.js': `
    const { registerAs } = require('@nestjs/config');

    exports.Rules = class {};
    exports.jwt = registerAs('jwt', async () => {
      if (process.env.JWT_SECRET.length < 16) throw new Error(process.env.JWT_SECRET + ' is too short');
    });`,

  'observer.js': `
    const print = () => console.log(JSON.stringify({ port: process.env.PORT, seen: globalThis.seenPort }));
    process.stdin.on('data', print).on('end', () => process.exit(0));
    print();`,

  // A require hook like that of ts-node.
  'hook.js': `
    require.extensions['.ts'] = (module, path) =>
      module._compile(require('node:fs').readFileSync(path, 'utf8').replace('@Entity ', ''), path);`,

  'seed.ts': `
    @Entity class Note {}
    require('node:child_process').fork(__dirname + '/print.js', { cwd: '/', execArgv: process.execArgv.slice(0, 2) });`,

  // What PM2 does in a cluster worker.
  'pm2/lib/ProcessContainer.js': `
    Object.assign(process.env, JSON.parse(process.env.pm2_env));
    require(process.env.pm_exec_path);`,

  'cluster.js': `
    const cluster = require('node:cluster');

    if (cluster.isPrimary) {
      cluster.fork();
      process.stdin.on('data', () => cluster.fork({ JWT_TTL_SECONDS: '5' }));
    } else {
      console.log(JSON.stringify(process.env));
    }`,

  'thread.js': `
    const { isMainThread, Worker } = require('node:worker_threads');

    if (isMainThread) process.stdin.once('data', () => new Worker(__filename));
    else setInterval(() => undefined, 1_000);
    console.log(JSON.stringify({ isMainThread, secret: process.env.JWT_SECRET }));`,

  'frozen.js': `
    const { createClient } = require('@conclave/client');

    const { config } = createClient();
    let status;
    config.status$.subscribe((all) => (status = all.get('env')));
    config.document$('env').subscribe();
    const print = () =>
      console.log(
        JSON.stringify({ freshness: status.freshness.kind, banner: config.current('env').values.get('BANNER') }),
      );
    config.whenLive().then(print);
    process.stdin.on('data', () => {
      print();
      config.whenLive({ timeout: '30s' }).then(print);
    });`,
};
