// For tests in other folders, which do not find this folder's npm packages.
export { EventSource } from 'eventsource';
export { chromium } from 'playwright-core';
export { WebSocket } from 'ws';
