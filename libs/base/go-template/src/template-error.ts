/** Where something stands in a template; both count from 1, columns in characters. */
export interface TemplatePosition {
  readonly line: number;
  readonly column: number;
}

/** A template that cannot be read, or that fails for the values it is given. The message is for who wrote it. */
export class TemplateError extends Error {
  override readonly name = 'TemplateError';
  /** What is wrong, without the place. */
  readonly reason: string;
  readonly position: TemplatePosition | undefined;

  /** @param file names the template in the message; '' leaves the place out */
  constructor(reason: string, file = '', position?: TemplatePosition, options?: ErrorOptions) {
    const place = position ? `:${String(position.line)}:${String(position.column)}` : '';
    super(file === '' ? reason : `${file}${place}: ${reason}`, options);
    this.reason = reason;
    this.position = position;
  }
}
