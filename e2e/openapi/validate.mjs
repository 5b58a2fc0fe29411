/** Checks real responses against their declarations. */
import Ajv from 'ajv';
import { contentOf, mayBeEmpty, nameOf, resultOf } from './document.mjs';

/** The document allows further properties, so that clients survive upgrades. This build must declare all it returns. */
const closed = (schema) =>
  JSON.parse(JSON.stringify(schema), (_, value) =>
    value?.type === 'object' && value.properties ? { additionalProperties: false, ...value } : value,
  );

/** @returns {(operation: object, body: unknown) => string[]} how a successful response breaks its declaration */
export function responseValidator(document) {
  const { schemas } = document.components;
  const ajv = new Ajv({ strict: false, allErrors: true, validateFormats: false });
  const compile = (name) => {
    // Older `sys/` paths repeat their data in the envelope.
    const parts = schemas[name].allOf?.map((part) => ({
      ...(schemas[nameOf(part)] ?? part),
      additionalProperties: true,
    }));
    return ajv.addSchema(closed(parts ? { allOf: parts } : schemas[name]), name).getSchema(name);
  };
  return (operation, body) => {
    const result = resultOf(operation);
    if (!result || (typeof body === 'string' && Object.keys(contentOf(operation)).length > 1)) return [];
    if (body === undefined) return mayBeEmpty(document, result) ? [] : ['the body is missing'];
    const name = body.wrap_info ? 'EmptyResult' : result;
    const validate = ajv.getSchema(name) ?? compile(name);
    if (validate(body)) return [];
    return validate.errors.map(({ instancePath, message, params: { additionalProperty } }) =>
      additionalProperty ? `${instancePath}/${additionalProperty} is not declared` : `${instancePath} ${message}`,
    );
  };
}
