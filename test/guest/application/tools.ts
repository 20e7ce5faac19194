import { type INestApplicationContext } from '@nestjs/common';

interface Tools {
  /** Runs the work in a span, and exports the spans. */
  trace(work: () => Promise<void>): Promise<void>;
  useLogger(app: INestApplicationContext): void;
  /** Checks that the caller is in the context of the request for this URL. */
  verifyRequestContext(url: string): void;
}

/** The file of each tool replaces its members, so an application loads only the packages that it uses. */
export const tools: Tools = {
  trace: (work) => work(),
  useLogger: () => undefined,
  verifyRequestContext: () => undefined,
};
