import { OptionalText } from '../../platform/dto/query-fields.js';

export class StatusQueryDto {
  @OptionalText('Default: all environments that you can view.')
  readonly env?: string;
}
