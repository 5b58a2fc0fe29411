/** Writes that members of an older data format would drop or misread. */
export interface FormatRule {
  /** The first data format that has them. */
  readonly format: number;
  /** For a field that is a map: only this member is new. */
  readonly member?: string;
  /** For a field: only these values are new. */
  readonly value?: RegExp;
  /**
   * For a field: it only guards the write, so it does not prevent a rollback. It is accepted as soon as all members
   * support the format, even while `hold_data_format` is set.
   */
  readonly storesNothing?: true;
}

/** The data format that all members of a cluster must support before a write is accepted. */
export type SinceFormat = number | FormatRule | readonly (number | FormatRule)[];
