import { UseFilters } from '@nestjs/common';
import { Args, Field, ObjectType, Parent, Query, ResolveField, Resolver } from '@nestjs/graphql';
import { record } from '../journal.js';
import { calls, resultOf } from './results.js';

@ObjectType()
class Order {
  @Field() id!: string;
}

@Resolver(() => Order)
export class OrderResolver {
  @Query(() => Order)
  order(@Args('id') id: string): Order {
    return { id };
  }

  @Query(() => String, { nullable: true })
  @UseFilters({ catch: (error: unknown) => error })
  stock(@Args('id') id: string): string {
    return resultOf(id, 'graphql');
  }

  @ResolveField(() => String, { nullable: true })
  price(@Parent() { id }: Order): string {
    return resultOf(id, 'graphql');
  }
}

export async function sendQueries(url: string): Promise<void> {
  const valid = calls.map(
    (id) => `query Ann { alias: order(id: "${id}") { id price again: price } stock(id: "${id}") }`,
  );
  for (const query of [...valid, '{ unknown }', '{', '{ __schema { queryType { name } } }']) {
    const headers = { 'content-type': 'application/json' };
    const response = await fetch(`${url}/graphql`, {
      method: 'POST',
      headers,
      body: JSON.stringify({ query }),
    });
    record('step', `${response.status} ${await response.text()}`);
  }
}
