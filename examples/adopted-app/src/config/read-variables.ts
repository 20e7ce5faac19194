import 'reflect-metadata';
import { type ClassConstructor, plainToInstance } from 'class-transformer';
import { validateSync } from 'class-validator';

/** @throws if `process.env` violates the constraints of the class. */
export function readVariables<T extends object>(type: ClassConstructor<T>): T {
  const variables = plainToInstance(type, { ...process.env }, { enableImplicitConversion: true });
  const violations = validateSync(variables).flatMap(({ constraints = {} }) => Object.values(constraints));
  if (violations.length > 0) throw new Error(violations.join('; '));
  return variables;
}
