import './console.css';
import './phone.css';
import { QueryClientProvider } from '@tanstack/react-query';
import { RouterProvider } from '@tanstack/react-router';
import { createRoot } from 'react-dom/client';
import { pinBaseUrl } from './data/base-path.js';
import { queries } from './data/center.js';
import { keepQueriesCurrent } from './data/live-connection.js';
import { router } from './router.js';
import { showTheme } from './parts/theme.js';
import { captureProviderResponse } from './features/sign-in/code-flow.js';
import { guardUnsavedInput } from './features/unsaved/guard-input.js';

captureProviderResponse();
pinBaseUrl();
showTheme();
keepQueriesCurrent();
guardUnsavedInput();
createRoot(document.getElementById('root')!).render(
  <QueryClientProvider client={queries}>
    <RouterProvider router={router} />
  </QueryClientProvider>,
);
