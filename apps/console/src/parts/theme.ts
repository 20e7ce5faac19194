const key = 'conclave.theme';
const dark = matchMedia('(prefers-color-scheme: dark)');

function theme(): string {
  return localStorage.getItem(key) ?? (dark.matches ? 'dark' : 'light');
}

export function showTheme(): void {
  document.documentElement.dataset['theme'] = theme();
}

export function switchTheme(): void {
  localStorage.setItem(key, theme() === 'dark' ? 'light' : 'dark');
  showTheme();
}

dark.addEventListener('change', showTheme);
