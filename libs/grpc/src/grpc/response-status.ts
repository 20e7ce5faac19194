import { type HeaderBlock } from '../http2/header-block.js';
import { GrpcStatus } from '../status.js';
import { classifyContentType } from './content-type.js';
import { GrpcError, statusOfHttp } from './error.js';
import { IncomingMetadata } from './metadata.js';
import { decodeStatusMessage } from './status-message.js';

const codeFormat = /^(0|[1-9]\d{0,8})$/;
const codeMax = 16;

/**
 * The outcome of a call according to its trailers, or to its headers when there is no body. Undefined means
 * OK. A missing or malformed status is an error of its own. A code that gRPC does not define becomes Unknown.
 */
export function outcomeOfTrailers(block: HeaderBlock): GrpcError | undefined {
  const status = block.get('grpc-status');
  const metadata = new IncomingMetadata(block);
  if (status === undefined || !codeFormat.test(status)) {
    const problem =
      status === undefined ? 'the response ended without grpc-status' : `malformed grpc-status: ${status}`;
    return new GrpcError(GrpcStatus.Unknown, problem, { metadata });
  }
  const code = Number(status);
  if (code === 0) return undefined;
  const message = decodeStatusMessage(block.get('grpc-message') ?? '');
  return new GrpcError(code <= codeMax ? code : GrpcStatus.Unknown, message, { metadata });
}

/** The error of a response that is not gRPC. Undefined when its headers are those of gRPC. */
export function problemOfHeaders(block: HeaderBlock): GrpcError | undefined {
  const httpStatus = block.get(':status') ?? '';
  const contentType = block.get('content-type');
  const isGrpc = classifyContentType(contentType) !== 'other';
  if (httpStatus === '200' && isGrpc) return undefined;
  const metadata = new IncomingMetadata(block);
  // Some servers send a gRPC status together with an HTTP error. It is more precise, so it is used.
  const told = block.get('grpc-status') === undefined ? undefined : outcomeOfTrailers(block);
  if (told !== undefined) return told;
  if (httpStatus !== '200') {
    const message = `unexpected HTTP status ${httpStatus} from the server`;
    return new GrpcError(statusOfHttp(Number(httpStatus)), message, { metadata });
  }
  const message = `unexpected content-type ${JSON.stringify(contentType ?? '')} from the server`;
  return new GrpcError(GrpcStatus.Unknown, message, { metadata });
}
