import { Type } from 'class-transformer';
import { IsInt, IsString, ValidateNested } from 'class-validator';
import { describe, expect, it } from 'vitest';
import { type ConfigClassRef, definitionOf } from '../../config/model/config-class.js';
import { Declarations } from '../../config/serving/declarations.js';
import { ConfigClass, ConfigKey, Secret } from './decorators.js';
import { type StandardSchema } from '../../config/model/standard-schema.js';

function declared(configClass: ConfigClassRef<object>) {
  const declarations = new Declarations();
  declarations.addClass('shop/billing', definitionOf(configClass), {});
  return declarations.namespaces.get('shop/billing');
}

class Server {
  @IsString() host = 'db.internal';
  @Secret() password = 'letmein';
  @ValidateNested() @Type(() => Server) fallback?: Server;
}

describe('the declared keys of a decorated class', () => {
  it('include nested classes, and the secrets of list items', () => {
    @ConfigClass({ namespace: 'billing' })
    class Billing {
      @ConfigKey('retry.max', { default: 3 }) @IsInt() retries!: number;
      @ConfigKey('timeout', { parse: (value) => Number(value), default: 5 }) timeout!: number;
      @ValidateNested() db: Server = Object.assign(new Server(), { host: 'primary.internal' });
      @ValidateNested({ each: true }) @Type(() => Server) replicas: Server[] = [new Server()];
      @Secret() token: string = 'development';
    }
    expect(declared(Billing)).toEqual({
      isOpen: false,
      keys: [
        { path: 'db.fallback' },
        { path: 'db.host', type: 'string', default: 'primary.internal' },
        { path: 'db.password', type: 'string', secret: true },
        { path: 'replicas', type: 'array' },
        { path: 'replicas.*.password', type: 'string', secret: true },
        { path: 'retry.max', type: 'number', default: 3 },
        { path: 'timeout' },
        { path: 'token', type: 'string', secret: true },
      ],
    });
  });

  it('are unknown when a schema receives the whole document', () => {
    const schema: StandardSchema = {
      '~standard': { version: 1, vendor: 'test', validate: (value) => ({ value }) },
    };
    @ConfigClass({ namespace: 'billing', schema })
    class Opaque {}
    expect(declared(Opaque)).toEqual({ keys: [], isOpen: true });
  });
});
