/** Asks the conversion thread for the encoded request of a method. */
export interface ConversionRequest {
  /** The gRPC path of the method. */
  readonly path: string;
  readonly json: string;
}

/** The thread answers in the order of the requests. */
export type ConversionAnswer = { readonly message: Uint8Array } | { readonly invalid: string };
