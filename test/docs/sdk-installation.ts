import { codeWith } from './markdown.js';

/** The README's commands that install the SDK from a running server, for the server at this URL. */
export async function sdkInstallation(url: string): Promise<string> {
  return (await codeWith('README.md', 'npm install')).replace('http://127.0.0.1:2379', url);
}
