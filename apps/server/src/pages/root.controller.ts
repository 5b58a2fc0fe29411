import { Controller, Get, Header, Inject, Res } from '@nestjs/common';
import type { Response } from 'express';
import { PAGE_SETTINGS, setUiHeaders } from './page-settings.ts';
import type { PageSettings } from './page-settings.ts';

/** Redirects browsers to the UI. */
@Controller()
export class RootController {
  readonly #settings: PageSettings;

  constructor(@Inject(PAGE_SETTINGS) settings: PageSettings) {
    this.#settings = settings;
  }

  @Get(['/', 'ui'])
  @Header('cache-control', 'no-store')
  async redirect(@Res() response: Response): Promise<void> {
    await setUiHeaders(this.#settings, response);
    response.redirect(307, '/ui/');
  }
}
