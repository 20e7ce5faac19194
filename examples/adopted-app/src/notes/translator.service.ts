import { BadGatewayException, Injectable } from '@nestjs/common';
import { ConfigService } from '@nestjs/config';

/** The client of another team's service, which translates text into English. */
@Injectable()
export class TranslatorService {
  constructor(private readonly config: ConfigService) {}

  async translate(text: string): Promise<string> {
    const response = await fetch(`${this.config.getOrThrow<string>('TRANSLATOR_URL')}/translate`, {
      method: 'POST',
      body: text,
      signal: AbortSignal.timeout(this.config.getOrThrow<number>('TRANSLATOR_TIMEOUT_MS')),
    });
    const body = await response.text();
    if (!response.ok) throw new BadGatewayException(`the translator responded with ${response.status}`);
    return body;
  }
}
