import { registerAs } from '@nestjs/config';
import { IsInt, IsNotEmpty, Max, Min } from 'class-validator';
import { readVariables } from './read-variables';

class DatabaseVariables {
  @IsNotEmpty() DB_HOST!: string;
  @IsInt() @Min(1) @Max(65_535) DB_PORT!: number;
  @IsNotEmpty() DB_USER!: string;
  @IsNotEmpty() DB_PASSWORD!: string;
  @IsNotEmpty() DB_NAME!: string;
  @IsInt() @Min(1) DB_POOL_SIZE: number = 10;
}

export default registerAs('database', () => {
  const variables = readVariables(DatabaseVariables);
  return {
    host: variables.DB_HOST,
    port: variables.DB_PORT,
    username: variables.DB_USER,
    password: variables.DB_PASSWORD,
    database: variables.DB_NAME,
    poolSize: variables.DB_POOL_SIZE,
  };
});
