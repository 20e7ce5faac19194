import { registerAs } from '@nestjs/config';
import { IsInt, IsPositive, Matches } from 'class-validator';
import { readVariables } from './read-variables';

class CacheVariables {
  @Matches(/^rediss?:\/\//) REDIS_URL!: string;
  @IsInt() @IsPositive() CACHE_TTL_SECONDS: number = 60;
}

export default registerAs('cache', () => {
  const variables = readVariables(CacheVariables);
  return { url: variables.REDIS_URL, ttlSeconds: variables.CACHE_TTL_SECONDS };
});
