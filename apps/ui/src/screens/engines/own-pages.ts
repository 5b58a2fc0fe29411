/** What each page of `OWN_PAGES` gets. */
export interface OwnPageProps {
  /** With a slash at its end. */
  readonly mount: string;
  readonly type: string;
  /** What is looked at in it. */
  readonly name: string | undefined;
}
