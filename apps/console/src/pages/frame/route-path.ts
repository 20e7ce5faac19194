import { useMatches } from '@tanstack/react-router';

/** The pattern of the current route, such as `/$env/-/locks`. */
export function useRoutePath(): string {
  return useMatches({ select: (matches) => matches.at(-1)?.fullPath.replace(/\/$/, '') ?? '' });
}
