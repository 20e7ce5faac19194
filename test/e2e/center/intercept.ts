import { type Page } from 'playwright-core';
import { onTestFinished } from 'vitest';

interface InterceptedRequest {
  readonly url: string;
  readonly headers: Readonly<Record<string, string>>;
  readonly postData?: string;
}

type Reaction =
  | { readonly json: unknown; readonly status?: number }
  | { readonly script: string }
  | { readonly forwardTo: string }
  | 'hang';

/** The name of the `Server-Timing` entry that marks a faked response. */
export const fakeMark = 'fake';

/**
 * Handles a page's requests until the test ends or the returned function is called.
 * Unlike `page.route`, it keeps the HTTP cache on, without which every navigation downloads the whole console.
 *
 * @param urlPattern matches the whole URL; `*` stands for any characters, and `?` for one.
 */
export async function intercept(
  page: Page,
  urlPattern: string,
  react: (request: InterceptedRequest) => Reaction | Promise<Reaction>,
): Promise<() => Promise<void>> {
  const devtools = await page.context().newCDPSession(page);

  async function respond(requestId: string, reaction: Reaction): Promise<unknown> {
    if (reaction === 'hang') return undefined;
    if ('forwardTo' in reaction)
      return devtools.send('Fetch.continueRequest', { requestId, url: reaction.forwardTo });
    const isJson = 'json' in reaction;
    return devtools.send('Fetch.fulfillRequest', {
      requestId,
      responseCode: isJson ? (reaction.status ?? 200) : 200,
      responseHeaders: [
        { name: 'content-type', value: isJson ? 'application/json' : 'text/javascript' },
        { name: 'cache-control', value: 'no-store' },
        { name: 'server-timing', value: fakeMark },
      ],
      body: Buffer.from(isJson ? JSON.stringify(reaction.json) : reaction.script).toString('base64'),
    });
  }

  devtools.on('Fetch.requestPaused', ({ requestId, request }) => {
    // The page may have canceled the request by the time of the response.
    void Promise.resolve(react(request)).then((reaction) =>
      respond(requestId, reaction).catch(() => undefined),
    );
  });
  await devtools.send('Fetch.enable', { patterns: [{ urlPattern }] });
  let stopping: Promise<void> | undefined;
  const stop = (): Promise<void> => (stopping ??= devtools.detach());
  onTestFinished(stop);
  return stop;
}
