import { RenderedChart, namespace } from './helm-chart.js';
import { type Container, type LocalContainers } from './local-containers.js';
import { LocalPlatform, type Rule } from './local-platform.js';

/**
 * The defaults of `conclave server`, spelled out so that they get the pod's local ports. The advertised peer URL is left
 * out, because a forced recovery registers it if it is set.
 */
const defaultUrls = {
  CONCLAVE_LISTEN_CLIENT_URLS: 'http://localhost:2379',
  CONCLAVE_ADVERTISE_CLIENT_URLS: 'http://localhost:2379',
  CONCLAVE_LISTEN_PEER_URLS: 'http://localhost:2380',
  CONCLAVE_RESTORE_GRACE: '0s',
};

/** The `helm` and `kubectl` commands of the runbooks. A pod gets new values only when it is deleted. */
export class LocalHelm extends LocalPlatform {
  readonly pods = ['conclave-0', 'conclave-1', 'conclave-2'];
  private chart: RenderedChart;
  private memberFunction = '';
  protected readonly rules: readonly Rule[] = [
    [
      /^helm upgrade conclave docker\/helm\/conclave --reuse-values --set (\S+)$/,
      (list) => this.upgrade(list),
    ],
    [/^member\(\) \{ (.*); \}$/, (body) => (this.memberFunction = body)],
    [
      /^member (.*)/,
      (words) => this.run(this.memberFunction.replace('"$@"', words.replace('NAMESPACE', namespace))),
    ],
    [/^kubectl delete (.*)/, (resources) => this.delete(resources.split(' '))],
    [
      /^kubectl exec -it (\S+) -- (conclave server .*)/,
      (pod, line) => {
        const container = this.container(pod);
        return this.runUntilReady({
          ...container,
          command: line.split(' '),
          env: { ...container.env, ...defaultUrls },
        });
      },
    ],
    [/^kubectl exec (?:-it )?(\S+) -- (.*)/, (pod, line) => this.exec(pod, line)],
  ];

  constructor(
    containers: LocalContainers,
    password: string,
    private values: Readonly<Record<string, unknown>>,
  ) {
    super(containers, password);
    this.chart = new RenderedChart(values, 'conclave');
  }

  container(pod: string): Container {
    return this.chart.containers()[this.pods.indexOf(pod)]!;
  }

  protected override cliVariables({ env }: Container): Readonly<Record<string, string>> {
    return { ...env, CONCLAVE_PASSWORD: this.password };
  }

  private upgrade(list: string): void {
    const pairs = list.split(',').map((pair) => pair.split('=') as [string, string]);
    const typed = pairs.map(
      ([key, value]) => [key, key === 'maintenance' ? value === 'true' : value] as const,
    );
    this.values = { ...this.values, ...Object.fromEntries(typed) };
    this.chart = new RenderedChart(this.values, 'conclave');
  }

  private async delete(resources: readonly string[]): Promise<void> {
    const pods = resources.map((each) => each.replace('pod/', '')).filter((each) => this.pods.includes(each));
    await this.stop(...pods);
    for (const each of resources) if (each.startsWith('pvc/')) this.containers.deleteVolume(each.slice(4));
    if (this.values['maintenance'] !== true)
      for (const pod of pods) this.start(pod, this.container(pod), true);
  }
}
