import { CenterError } from '@conclave/center-api';
import { type ArgumentMetadata, ValidationPipe } from '@nestjs/common';
import { type ValidationError } from 'class-validator';
import { LRUCache } from 'lru-cache';
import { EditDraftDto } from '../editing/draft/draft.dto.js';
import { keepsNullKey } from '../platform/dto/int64.js';
import { ConfigQuery } from '../release/delivery/delivery.dto.js';

/** Far above any DTO. class-transformer recurses by level, and its time is quadratic in the number of fields. */
const levelsMax = 10;
const fieldsMax = 100;
const objectsMax = 5_000;

/** The fields of an edit that hold configuration values. */
const valueFields: ReadonlySet<string> = new Set<keyof EditDraftDto>(['set', 'seenValues']);

/** Validates requests against their DTOs, and reports the first error in the format of the API. */
export class RequestValidationPipe extends ValidationPipe {
  /** A client that polls repeats its query, and validating that costs more than building the response. */
  private readonly polledQueries = new LRUCache<string, object>({
    maxSize: 4 * 2 ** 20,
    sizeCalculation: (_query, text) => 300 + 2 * text.length,
  });

  constructor() {
    super({ transform: true, whitelist: true, forbidNonWhitelisted: true, exceptionFactory: firstError });
  }

  override async transform(value: unknown, metadata: ArgumentMetadata): Promise<unknown> {
    if (metadata.metatype === ConfigQuery) return this.transformPolled(value, metadata);
    if (metadata.metatype !== EditDraftDto || !isRecord(value)) return this.transformBounded(value, metadata);
    // Configuration values bypass class-transformer, which drops keys such as `constructor` and `toString`. The
    // config model validates them.
    const { values = [], others = [] } = Object.groupBy(Object.entries(value), ([field, content]) =>
      valueFields.has(field) && isRecord(content) ? 'values' : 'others',
    );
    const edit = (await this.transformBounded(Object.fromEntries(others), metadata)) as EditDraftDto;
    return Object.assign(edit, Object.fromEntries(values));
  }

  private async transformPolled(value: unknown, metadata: ArgumentMetadata): Promise<object> {
    const text = JSON.stringify(value);
    const known = this.polledQueries.get(text);
    if (known !== undefined) return known;
    const query = Object.freeze((await super.transform(value, metadata)) as object);
    this.polledQueries.set(text, query);
    return query;
  }

  private async transformBounded(value: unknown, metadata: ArgumentMetadata): Promise<unknown> {
    if (metadata.type !== 'body') return super.transform(value, metadata);
    checkShape(value);
    const body: unknown = await super.transform(value, metadata);
    clearNullFields(body);
    return body;
  }
}

/** `IsOptional` accepts null, which many clients send for an absent field. Services expect undefined there. */
function clearNullFields(value: unknown): void {
  if (Array.isArray(value)) return value.forEach(clearNullFields);
  // A plain object is no DTO, so its nulls are data.
  if (!isRecord(value) || Object.getPrototypeOf(value) === Object.prototype) return;
  for (const [field, content] of Object.entries(value)) {
    if (content !== null) clearNullFields(content);
    else if (!Reflect.hasMetadata(keepsNullKey, value, field)) Reflect.set(value, field, undefined);
  }
}

function isObject(value: unknown): value is object {
  return typeof value === 'object' && value !== null;
}

function isRecord(value: unknown): value is Readonly<Record<string, unknown>> {
  return isObject(value) && !Array.isArray(value);
}

function checkShape(body: unknown): void {
  let objects = [body].filter(isObject);
  for (let level = 1; objects.length > 0; level += 1) {
    if (level > levelsMax) throw overLimit(`${levelsMax} levels`);
    if (objects.length > objectsMax) throw overLimit(`${objectsMax} objects on one level`);
    if (objects.some((each) => isRecord(each) && Object.keys(each).length > fieldsMax)) {
      throw overLimit(`${fieldsMax} fields in one object`);
    }
    objects = objects.flatMap((each) => Object.values(each).filter(isObject));
  }
}

function overLimit(limit: string): CenterError {
  const message = `the request body exceeds the limit of ${limit}; nothing was changed; see /api/docs for its fields`;
  return new CenterError({ code: 'invalid', message });
}

/** A missing value or a non-integer fails all other constraints too, which would only add noise. */
function messagesOf({ constraints = {} }: ValidationError): string[] {
  const cause = constraints['isDefined'] ?? constraints['isInt'];
  return cause === undefined ? Object.values(constraints) : [cause];
}

function firstError([error]: readonly ValidationError[], prefix = ''): CenterError {
  const field = prefix + (error?.property ?? '');
  const texts = error === undefined ? ['the request is invalid'] : messagesOf(error);
  if (texts.length === 0) return firstError(error?.children ?? [], `${field}.`);
  return new CenterError({ code: 'invalid', message: `${texts.join('; ')}; nothing was changed`, field });
}
