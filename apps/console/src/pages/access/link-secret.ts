import { useLocation, useNavigate } from '@tanstack/react-router';
import { useEffect, useState } from 'react';

/**
 * Takes the secret of a one-time link out of the address, so that neither the address bar nor the history keeps
 * it. Undefined when the address has none.
 */
export function useLinkSecret(): string | undefined {
  const { hash } = useLocation();
  const navigate = useNavigate();
  const [secret, setSecret] = useState<string>();
  useEffect(() => {
    if (hash === '') return;
    setSecret(hash);
    void navigate({ to: '.', replace: true });
  }, [hash, navigate]);
  return hash === '' ? secret : hash;
}
