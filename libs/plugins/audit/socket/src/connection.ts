/** An open way to a receiver. */
export interface Connection {
  /** False after it ended or broke: it takes no more lines. */
  readonly open: boolean;
  /** Resolves when the machine has taken the line for the receiver. */
  send(line: string): Promise<void>;
  /** Sends what waits, then ends. */
  end(): Promise<void>;
}

/** The receiver takes nothing. Another connection would wait as long again. */
export class ReceiverHangs extends Error {
  constructor(timeoutMs: number) {
    super(`write to the audit socket timed out after ${String(timeoutMs / 1000)} s`);
  }
}
