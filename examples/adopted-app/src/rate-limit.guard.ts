import { type CanActivate, type ExecutionContext, HttpException, Injectable } from '@nestjs/common';
import { ConfigService } from '@nestjs/config';

/** Limits the requests of each client address to this instance. */
@Injectable()
export class RateLimitGuard implements CanActivate {
  private readonly counts = new Map<string, number>();
  private minute = 0;

  constructor(private readonly config: ConfigService) {}

  canActivate(context: ExecutionContext): boolean {
    const minute = Math.floor(Date.now() / 60_000);
    if (minute !== this.minute) this.counts.clear();
    this.minute = minute;

    const { ip } = context.switchToHttp().getRequest<{ ip: string }>();
    const count = (this.counts.get(ip) ?? 0) + 1;
    this.counts.set(ip, count);
    if (count > this.config.getOrThrow<number>('RATE_LIMIT_PER_MINUTE'))
      throw new HttpException('too many requests', 429);
    return true;
  }
}
