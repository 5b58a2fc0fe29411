import { Controller, Get, Header, Inject } from '@nestjs/common';
import type { HealthCheckResult } from '@nestjs/terminus';
import { Probes } from './probes.ts';

/** Probes for orchestrators and load balancers: 200, or 503 with what is down. */
@Controller('health')
export class HealthController {
  readonly #probes: Probes;

  constructor(@Inject(Probes) probes: Probes) {
    this.#probes = probes;
  }

  @Get('live')
  @Header('cache-control', 'no-store')
  live(): Promise<HealthCheckResult> {
    return this.#probes.live();
  }

  @Get('ready')
  @Header('cache-control', 'no-store')
  ready(): Promise<HealthCheckResult> {
    return this.#probes.ready();
  }
}
