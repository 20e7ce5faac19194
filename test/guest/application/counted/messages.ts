import { Controller, Scope, UseFilters } from '@nestjs/common';
import {
  ClientProxyFactory,
  EventPattern,
  MessagePattern,
  type TcpClientOptions,
} from '@nestjs/microservices';
import { lastValueFrom, map, type Observable, of, toArray } from 'rxjs';
import { record } from '../journal.js';
import { calls, resultOf } from './results.js';

@Controller()
export class Orders {
  @EventPattern('placed')
  async placed(call: string): Promise<void> {
    resultOf(call, 'rpc');
  }

  @MessagePattern('list')
  list(call: string): Observable<string> {
    return of('ok', call).pipe(map((each) => resultOf(each, 'rpc')));
  }
}

@Controller({ scope: Scope.REQUEST })
export class Carts {
  @MessagePattern('find')
  @UseFilters({ catch: () => of('filtered') })
  find(call: string): string {
    return resultOf(call, 'rpc');
  }
}

export async function sendMessages(options: TcpClientOptions): Promise<void> {
  const client = ClientProxyFactory.create(options);
  for (const call of calls) {
    await lastValueFrom(client.emit('placed', call));
    for (const pattern of ['list', 'find']) {
      const response = await lastValueFrom(client.send(pattern, call).pipe(toArray())).catch(
        (error: unknown) => error,
      );
      record('step', JSON.stringify(response));
    }
  }
  await client.close();
}
