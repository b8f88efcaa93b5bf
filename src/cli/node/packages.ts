/**
 * Preloads a node's dependencies and the configuration loader, before eager compilation is turned on. See
 * `COMPILE_ALL`.
 */
export { default as fastify } from 'fastify';
export { RE2JS } from 're2js';
export { WebSocketServer } from 'ws';
export { loadConfig } from '../../config/load-config.ts';
