import { registerAs } from '@nestjs/config';
import { IsInt, IsPositive, MinLength } from 'class-validator';
import { readVariables } from './read-variables';

class JwtVariables {
  @MinLength(16) JWT_SECRET!: string;
  @IsInt() @IsPositive() JWT_TTL_SECONDS: number = 900;
}

export default registerAs('jwt', () => {
  const variables = readVariables(JwtVariables);
  return { secret: variables.JWT_SECRET, signOptions: { expiresIn: variables.JWT_TTL_SECONDS } };
});
