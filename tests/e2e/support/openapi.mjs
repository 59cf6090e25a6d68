// Sends requests as docs/openapi.yaml describes them, and checks the answers against it.
import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import http from 'node:http';
import path from 'node:path';
import Ajv from 'ajv/dist/2020.js';
import { parse } from 'yaml';
import { projectRoot } from './cluster.mjs';
import { PATIENCE_MS } from './process.mjs';

/**
 * @typedef {{status: number, headers: http.IncomingHttpHeaders, bytes: Buffer, json?: any}} Answer
 * @typedef {object} Call
 * @property {Record<string, unknown>} [given] Values of the operation's parameters, by name.
 * @property {unknown} [body] A Buffer is sent as it is, any other value as JSON.
 * @property {string} [token]
 * @property {Record<string, string>} [headers]
 * @property {string} [method] In place of the operation's.
 * @property {boolean} [isWrong] The description must forbid this request.
 */

export const description = parse(await readFile(path.join(projectRoot, 'docs/openapi.yaml'), 'utf8'));

/** Headers of HTTP itself, of caches and of CORS, which the description leaves out. */
const GENERAL_HEADER = /^(date|server|connection|keep-alive|content-(type|length)|transfer-encoding|vary|cache-control|x-content-type-options|access-control-.*)$/;

/** Follows a `$ref`. @param {any} value */
function resolved(value) {
  return value?.$ref ? value.$ref.split('/').slice(1).reduce((parent, key) => parent[key], description) : value;
}

/** @param {Record<string, any>} items Path items by their path. */
function operationsOf(items) {
  return Object.entries(items).flatMap(([route, { parameters = [], ...methods }]) => Object.entries(methods).map(([method, operation]) => ({
    ...operation, route, method: method.toUpperCase(), parameters: [...parameters, ...(operation.parameters ?? [])].map(resolved),
  })));
}
export const operations = operationsOf(description.paths);
export const webhooks = operationsOf(description.webhooks);

/**
 * A schema for ajv. The description lets later releases add fields, but here a field that it lacks is a mistake.
 *
 * @param {any} schema
 * @returns {any}
 */
function closed(schema) {
  if (Array.isArray(schema)) return schema.map(closed);
  if (schema === null || typeof schema !== 'object') return schema;
  const copy = Object.fromEntries(Object.entries(schema).map(([key, value]) => [key, closed(value)]));
  if (copy.$ref) copy.$ref = copy.$ref.split('/').at(-1);
  return copy.properties ? { additionalProperties: false, ...copy } : copy;
}

const ajv = new Ajv({
  allErrors: true, allowUnionTypes: true, strictTypes: true,
  formats: { int64: true, 'date-time': /^\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d(\.\d+)?(Z|[+-]\d\d:\d\d)$/ },
});
for (const [name, schema] of Object.entries(description.components.schemas)) ajv.addSchema(closed(schema), name);
const validators = new Map();

/**
 * What is wrong with a value. Throws if the schema has a mistake.
 *
 * @param {object} schema
 * @param {unknown} value
 * @returns {string[]}
 */
export function mistakes(schema, value) {
  const key = JSON.stringify(schema);
  if (!validators.has(key)) validators.set(key, ajv.compile(closed(schema)));
  const validate = validators.get(key);
  return validate(value) ? [] : validate.errors.map((error) => `${error.instancePath} ${error.message} ${JSON.stringify(error.params)}`);
}

/**
 * What the description forbids in a request.
 *
 * @param {any} operation
 * @param {Call} call
 * @returns {string[]}
 */
export function requestMistakes(operation, { given = {}, body }) {
  const found = Object.keys(given).filter((name) => !operation.parameters.some((each) => each.name === name)).map((name) => `${name} is unknown`);
  for (const { name, required, schema } of operation.parameters) {
    if (name in given) found.push(...mistakes(schema, given[name]));
    else if (required) found.push(`${name} is missing`);
  }
  const wanted = resolved(operation.requestBody);
  if ((wanted === undefined) !== (body === undefined)) found.push('the body is missing, or not described');
  const schema = wanted?.content['application/json']?.schema;
  return schema ? [...found, ...mistakes(schema, body)] : found;
}

/**
 * What the description lacks or forbids in an answer.
 *
 * @param {any} operation
 * @param {Answer} answer
 * @returns {string[]}
 */
export function answerMistakes(operation, { status, headers, bytes, json }) {
  const other = resolved(operation.responses.default);
  const response = resolved(operation.responses[status]) ?? (other.description.includes(`| ${status} |`) ? other : undefined);
  if (!response) return [`the status ${status} is not described`];
  const described = new Map(Object.entries(response.headers ?? {}).map(([name, header]) => [name.toLowerCase(), resolved(header)]));
  const found = Object.keys(headers).filter((name) => !described.has(name) && !GENERAL_HEADER.test(name)).map((name) => `${name} is not described`);
  for (const [name, { required, schema }] of described) {
    if (name in headers) found.push(...mistakes(schema, headers[name]).map((text) => `${name}:${text}`));
    else if (required) found.push(`${name} is missing`);
  }
  if (!response.content) return bytes.length === 0 ? found : [...found, 'the body is not described'];
  const type = headers['content-type']?.split(';')[0];
  const content = type && (response.content[type] ?? response.content['*/*']);
  if (!content) return [...found, `the type ${type} is not described`];
  return content.schema ? [...found, ...mistakes(content.schema, json ?? bytes.toString())] : found;
}

/**
 * Sends a request without checking anything.
 *
 * @param {string} base The address of a node.
 * @param {any} operation
 * @param {Call} call
 * @returns {Promise<Answer>}
 */
export function send(base, operation, { given = {}, body, token, headers: more, method = operation.method }) {
  const headers = { ...(token && { authorization: `Bearer ${token}` }), ...more };
  const query = new URLSearchParams();
  let { route } = operation;
  for (const [name, value] of Object.entries(given)) {
    const parameter = operation.parameters.find((each) => each.name === name);
    if (parameter?.in === 'path') route = route.replace(`{${name}}`, encodeURIComponent(String(value)));
    else if (parameter?.in === 'header') headers[name] = String(value);
    else if (parameter?.style !== 'deepObject' || typeof value === 'string') query.append(name, String(value));
    else for (const [key, entry] of Object.entries(value)) query.append(`${name}[${key}]`, String(entry));
  }
  const url = base + route + (String(query) && `?${query}`);
  return new Promise((resolve, reject) => {
    const request = http.request(url, { method, headers, agent: false, signal: AbortSignal.timeout(PATIENCE_MS) });
    request.on('error', reject);
    request.on('upgrade', (response, socket) => {
      socket.destroy();
      resolve({ status: response.statusCode, headers: response.headers, bytes: Buffer.alloc(0) });
    });
    request.on('response', (response) => response.toArray().then((parts) => {
      const bytes = Buffer.concat(parts);
      const isJson = bytes.length > 0 && response.headers['content-type']?.startsWith('application/json');
      return { status: response.statusCode, headers: response.headers, bytes, json: isJson ? JSON.parse(bytes.toString()) : undefined };
    }).then(resolve, reject));
    request.end(body === undefined || Buffer.isBuffer(body) ? body : JSON.stringify(body));
  });
}

/** The ids of the operations that have succeeded. @type {Set<string>} */
export const exercised = new Set();

/** @param {string} id An operationId. */
export function operationNamed(id) {
  return operations.find(({ operationId }) => operationId === id) ?? assert.fail(`${id} is not described`);
}

/**
 * Calls an operation, and fails unless the request and the answer are as described.
 *
 * @param {string} base The address of a node.
 * @param {string} id An operationId.
 * @param {number} status The expected one.
 * @param {Call} [request]
 * @returns {Promise<Answer>}
 */
export async function call(base, id, status, request = {}) {
  const operation = operationNamed(id);
  const wrong = requestMistakes(operation, request);
  assert.equal(wrong.length > 0, request.isWrong ?? false, `the request of ${id}: ${wrong.join('; ') || 'is allowed'}`);
  const answer = await send(base, operation, request);
  const shown = `${id} answers ${answer.status} ${answer.bytes.subarray(0, 300)}`;
  assert.equal(answer.status, status, shown);
  const found = answerMistakes(operation, answer);
  assert.deepEqual(found, [], `${shown}: ${found.join('; ')}`);
  if (status >= 300) return answer;
  if (operation.method === 'GET' && status === 200 && !exercised.has(id)) {
    const head = await send(base, operation, { ...request, method: 'HEAD' });
    assert.deepEqual([head.status, head.headers['content-type']], [200, answer.headers['content-type']], `HEAD of ${id}`);
  }
  exercised.add(id);
  return answer;
}
