import { type ServiceEndpoint } from '@conclave/center-api';
import { type ReactElement } from 'react';
import { useTexts } from '../../texts/texts.js';
import { scopeText, SinceTime } from '../../features/coordination/claim-parts.js';
import { usePageScope, useServices } from '../../data/coordination-queries.js';
import { NamesFrame } from '../../features/coordination/names-frame.js';
import { useNamesSearch } from '../../data/names-search.js';

/** Lists each registered instance of each service. */
export function ServicesPage(): ReactElement {
  const { say } = useTexts();
  const result = useServices(usePageScope(), useNamesSearch().search);
  return (
    <NamesFrame page="services" result={result}>
      <div className="sheet grow">
        <table>
          <thead>
            <tr>
              <th>{say('nameColumn')}</th>
              <th className="wide" style={{ width: 120 }}>
                {say('nameScope')}
              </th>
              <th className="wide">{say('serviceInstance')}</th>
              <th>{say('address')}</th>
              <th style={{ width: 104 }}>{say('state')}</th>
              <th className="wide" style={{ width: 208 }}>
                {say('serviceRegistered')}
              </th>
            </tr>
          </thead>
          <tbody>
            {result.data?.items.map((endpoint) => (
              <Row key={endpoint.id} endpoint={endpoint} />
            ))}
          </tbody>
        </table>
      </div>
    </NamesFrame>
  );
}

function Row({ endpoint }: { readonly endpoint: ServiceEndpoint }): ReactElement {
  const { say } = useTexts();
  const { name, scope, instanceId, address, metadata, isHealthy, since } = endpoint;
  const labels = Object.entries(metadata).map(([key, value]) => `${key}=${value}`);
  return (
    <tr>
      <td className="mono">{name}</td>
      <td className="wide dim">{scopeText(scope, say)}</td>
      <td className="wide">
        {instanceId}
        {labels.length > 0 && <div className="small dim">{labels.join(', ')}</div>}
      </td>
      <td className="mono">{address}</td>
      <td>
        {isHealthy === undefined ? (
          <span className="dim">{say('serviceUnknown')}</span>
        ) : (
          <span className={`chip ${isHealthy ? 'good' : 'warn'}`}>
            {say(isHealthy ? 'serviceHealthy' : 'serviceUnhealthy')}
          </span>
        )}
      </td>
      <td className="wide dim">
        <SinceTime since={since} />
      </td>
    </tr>
  );
}
