/** Empty if no session is left. Holds no secret. */
export interface SessionFinding {
  /** Sessions are open, or their termination has failed. Says what to do. */
  readonly remaining?: string | undefined;
  /** Why the engine cannot tell. */
  readonly unknown?: string;
}

/** Lets incident response deal with the sessions of a service in which they outlive their credentials. */
export interface ExternalSessions<E> {
  /** Terminates the sessions of a static role that was rotated. */
  terminate(engine: E, staticRole: string, signal: AbortSignal): Promise<SessionFinding>;
  /**
   * Looks for the sessions of leases that have ended, and changes nothing.
   *
   * @param leases the path below the mount that issued them, and whether all were revoked with `terminateSessions`
   */
  find(
    engine: E,
    leases: { readonly path: string; readonly wereTerminated: boolean },
    signal: AbortSignal,
  ): Promise<SessionFinding>;
}
