import { TextBudget, foldName } from '@coffer/kernel';
import type { EntityView } from '../engine.ts';
import { badRequest } from '../errors.ts';

/** An expression in a text, as `{{identity.entity.name}}`; its first group is what stands within. */
export const PLACEHOLDER = /\{\{([^{}]*)\}\}/g;

/** All that can be filled from an entity. Keys of metadata may hold dots. */
const OF_ENTITY =
  /^identity\.entity\.(?:(?<own>id|name)|metadata\.(?<key>.+)|aliases\.(?<accessor>[^.]+)\.(?:(?<ofAlias>id|name)|(?<map>metadata|custom_metadata)\.(?<aliasKey>.+)))$/su;

/** The same of a group, which has the entity as a member. Its id may end with that of its namespace. */
const OF_GROUP =
  /^identity\.groups\.(?<by>ids|names)\.(?<group>[^.]+(?:\.[0-9A-Za-z]{6})?)\.(?:(?<own>id|name)|metadata\.(?<key>.+))$/su;

/** Whether an expression can have a value for anybody. */
export const isIdentityExpression = (expression: string): boolean =>
  OF_ENTITY.test(expression) || OF_GROUP.test(expression);

/** Characters that the templates of one request may become: names and claims have a hundred. */
const TEXTS_MAX = 100_000;

/** What a request's templates may become: a short one may ask for a long value thousands of times. */
export const requestBudget = (): TextBudget =>
  new TextBudget(TEXTS_MAX, (reason) => badRequest(`error filling templates: ${reason}`));

type Group = EntityView['groups'][number];

/** What `{{identity…}}` stands for in the texts of one request. */
export class IdentityTexts {
  readonly #entity: EntityView | undefined;
  readonly #budget: TextBudget;
  #groups: Readonly<Record<'ids' | 'names', ReadonlyMap<string, Group>>> | undefined;

  /** @param budget of all that is filled for the request */
  constructor(entity: EntityView | undefined, budget = requestBudget()) {
    this.#entity = entity;
    this.#budget = budget;
  }

  /** @returns undefined where the entity has no such value, and once all of them together have become too long */
  value(expression: string): string | undefined {
    const value = this.#find(expression);
    return value !== undefined && this.#budget.take(value.length) ? value : undefined;
  }

  /**
   * Fills `{{identity…}}` in what a role allows. People choose some of the values themselves: in a pattern, a `*` would
   * allow them what is others'.
   *
   * @param allowsStars for a text that is no pattern, or where an operator wants it
   * @returns undefined where a value is missing or empty, or has a `*`: then it allows nothing
   * @throws RequestError `bad-request` when the texts get too long
   */
  fill(text: string, allowsStars = false): string | undefined {
    let isWhole = true;
    const filled = text.replaceAll(PLACEHOLDER, (_, expression: string) => {
      const value = this.#find(expression.trim()) ?? '';
      if (value === '' || (!allowsStars && value.includes('*'))) isWhole = false;
      this.#budget.spend(value.length);
      return value;
    });
    return isWhole && !filled.includes('{{') ? filled : undefined;
  }

  #find(expression: string): string | undefined {
    const entity = this.#entity;
    if (!entity) return undefined;
    const found = OF_ENTITY.exec(expression)?.groups;
    if (!found) return this.#ofGroup(expression, entity);
    const { own, key, accessor, ofAlias, map, aliasKey = '' } = found;
    if (own !== undefined) return own === 'id' ? entity.id : entity.name;
    if (key !== undefined) return valueAt(entity.metadata, key);
    const alias = entity.aliases.find((candidate) => candidate.mountAccessor === accessor);
    if (ofAlias !== undefined) return ofAlias === 'id' ? alias?.id : alias?.name;
    return valueAt(map === 'metadata' ? alias?.metadata : alias?.customMetadata, aliasKey);
  }

  #ofGroup(expression: string, { groups }: EntityView): string | undefined {
    const { by, group: wanted = '', own, key = '' } = OF_GROUP.exec(expression)?.groups ?? {};
    if (by === undefined) return undefined;
    // Once: an entity may be in thousands of groups, and a text may name as many.
    this.#groups ??= {
      ids: new Map(groups.map((group) => [group.id, group])),
      names: new Map(groups.toReversed().map((group) => [foldName(group.name), group])),
    };
    const group = by === 'ids' ? this.#groups.ids.get(wanted) : this.#groups.names.get(foldName(wanted));
    if (own !== undefined) return own === 'id' ? group?.id : group?.name;
    return valueAt(group?.metadata, key);
  }
}

function valueAt(record: Readonly<Record<string, string>> | undefined, key: string): string | undefined {
  return record && Object.hasOwn(record, key) ? record[key] : undefined;
}
