/**
 * main.ts imports this module only to load a node's dependencies early. After that it makes V8 compile every
 * file eagerly (`COMPILE_ALL` in node-flags.ts), which would be slow for these large packages.
 */
export { default as fastify } from 'fastify';
export { RE2JS } from 're2js';
export { WebSocketServer } from 'ws';
export { loadConfig } from '../../config/load-config.ts';
