/** A project's settings. They are stored in the metadata of the group `project.NAME`. */
export interface Project {
  readonly name: string;
  /** A KV version 2 mount, with its slash: `secret/`. */
  readonly mount: string;
  /** In the order of promotion. */
  readonly environments: readonly ProjectEnvironment[];
}

export interface ProjectEnvironment {
  readonly name: string;
  /** Whether each change needs approval. */
  readonly isProtected: boolean;
  /** API paths, such as `database/creds/shop-dev`, for everyone who reads the environment. */
  readonly credentials?: readonly string[];
}

/** `secret/shop/prod`. An environment is the secret at this path, and all secrets below it. */
export const environmentPath = ({ mount, name }: Project, environment: string): string =>
  `${mount}${name}/${environment}`;
