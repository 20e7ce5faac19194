import { Buffer } from 'node:buffer';
import { createHash } from 'node:crypto';
import { CenterError } from '@conclave/center-api';
import {
  decodeRelease,
  type EffectiveDocument,
  mergeNamespaces,
  type OutputFormat,
  overlay,
  type ParsedDocument,
  parseStored,
  refText,
  releaseKey,
  renderOutput,
  renderVariables,
} from '@conclave/config-model';
import { Injectable } from '@nestjs/common';
import { LRUCache } from 'lru-cache';
import { StoreClient } from '../../platform/runtime/runtime.js';
import { type ConfigRequest } from './config-request.js';
import { type ResponseFormat } from './delivery.dto.js';
import { type Layer, type LayerStack } from './readable-layers.js';
import { SharedCalls } from './shared-calls.js';

export interface RenderedConfig {
  readonly format: ResponseFormat;
  readonly body: Buffer;
  /** Of the body, as 32 hexadecimal digits. It is the same at every center. */
  readonly hash: string;
}

/** Merges and renders releases. They are immutable, so all callers with the same releases share one result. */
@Injectable()
export class ConfigRenderer {
  private readonly responses = new LRUCache<string, RenderedConfig>({ max: 5_000, maxSize: 16 * 2 ** 20 });
  /** Sized by their text. Parsed values take about ten times as much. */
  private readonly documents = new LRUCache<string, ParsedDocument>({ max: 1_000, maxSize: 2 * 2 ** 20 });
  private readonly rendering = new SharedCalls<RenderedConfig>();
  private readonly parsing = new SharedCalls<ParsedDocument>();

  constructor(private readonly client: StoreClient) {}

  /** @throws CenterError, ConfigModelError (rejects) */
  async render(stacks: readonly LayerStack[], request: ConfigRequest): Promise<RenderedConfig> {
    const key = JSON.stringify([request.format, request.variables, stacks.map((stack) => stack.map(keyOf))]);
    return (
      this.responses.get(key) ??
      this.rendering.join(key, async () => {
        const format = formatOf(stacks, request);
        const documents = await Promise.all(stacks.map((stack) => this.effective(stack)));
        const body = Buffer.from(
          format === 'text' ? String(documents[0]!.values.get('')) : bodyOf(format, documents, request),
        );
        const rendered = { format, body, hash: sha256(body).slice(0, 32) };
        this.responses.set(key, rendered, { size: key.length + body.length });
        return rendered;
      })
    );
  }

  private async effective(stack: LayerStack): Promise<EffectiveDocument<undefined>> {
    const documents = await Promise.all(stack.map((layer) => this.parsed(layer)));
    return overlay(documents.map((document) => ({ document, origin: undefined })));
  }

  private async parsed(layer: Layer): Promise<ParsedDocument> {
    const key = keyOf(layer);
    return (
      this.documents.get(key) ??
      this.parsing.join(key, async () => {
        const text = await this.textOf(layer);
        const document = parseStored(layer.head.format, text);
        this.documents.set(key, document, { size: text.length + 1 });
        return document;
      })
    );
  }

  private async textOf({ id, head }: Layer): Promise<string> {
    const row = head.content === undefined ? await this.client.kv.get(releaseKey(id, head.release)) : null;
    const text = row === null ? head.content : decodeRelease(row.text).content;
    if (text !== undefined && sha256(text) === head.sha256) return text;
    const message = `the document of release ${head.release} of ${refText(id)} is missing or damaged; retry, or release it again`;
    throw new CenterError({ code: 'unavailable', message });
  }
}

function bodyOf(
  format: OutputFormat,
  documents: readonly EffectiveDocument<undefined>[],
  { variables }: ConfigRequest,
): string {
  const tree = mergeNamespaces(documents.map((document) => document.tree));
  const body = renderOutput(format, tree, variables);
  if (variables.only === undefined) return body;
  const found = renderVariables(tree, variables);
  const missing = variables.only.filter((name) => !found.has(name));
  if (missing.length === 0) return body;
  const message = `no value for ${missing.join(', ')}; correct the name, including any prefix, or release the key`;
  throw new CenterError({ code: 'invalid', message, field: 'variable' });
}

function keyOf({ id, head }: Layer): string {
  return JSON.stringify([id.env, id.app, id.namespace, head.format, head.sha256]);
}

function formatOf(stacks: readonly LayerStack[], { format }: ConfigRequest): ResponseFormat {
  const text = stacks.map((stack) => stack.at(-1)!).find(({ head }) => head.format === 'text');
  if (text === undefined && format !== 'text') return format ?? 'json';
  if (text !== undefined && stacks.length === 1 && (format ?? 'text') === 'text') return 'text';
  const message =
    text === undefined
      ? 'format=text is for text namespaces; use json, yaml, properties or dotenv'
      : `${refText(text.id)} is plain text, which cannot be merged or converted; request it alone, without a format`;
  throw new CenterError({ code: 'invalid', message, field: 'format' });
}

function sha256(data: string | Buffer): string {
  return createHash('sha256').update(data).digest('hex');
}
