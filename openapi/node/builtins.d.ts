// The parts of Node that this directory uses, for tsc. Debian ships Node's own declarations only inside its nodejs package,
// so a machine with Node from another source lacks them. This file is not in the tarball, and no public type refers to it.

declare module "node:buffer" {
  export interface Buffer extends Uint8Array {
    toString(encoding?: "base64" | "latin1"): string;
  }
  export const Buffer: {
    from(data: Uint8Array): Buffer;
    from(text: string, encoding: "base64" | "utf8"): Buffer;
    concat(chunks: Uint8Array[]): Buffer;
    compare(a: Uint8Array, b: Uint8Array): number;
  };
}

declare module "node:crypto" {
  export function randomUUID(): string;
}

declare module "node:events" {
  export function once(emitter: object, event: string): Promise<unknown[]>;
}

declare module "node:fs" {
  export function readFileSync(path: string | URL, encoding: "utf8"): string;
  export function readFileSync(path: string): Uint8Array;
  export function statSync(path: string): { isFile(): boolean };
  export function writeFileSync(path: string, text: string): void;
}

declare module "node:fs/promises" {
  interface FileHandle {
    writeFile(text: string): Promise<void>;
    sync(): Promise<void>;
    close(): Promise<void>;
  }
  export function open(path: string, flags: string, mode: number): Promise<FileHandle>;
  export function readFile(path: string, encoding: "utf8"): Promise<string>;
  export function rename(from: string, to: string): Promise<void>;
  export function rm(path: string, options: { force: boolean }): Promise<void>;
}

declare module "node:http" {
  import { Socket } from "node:net";

  interface IncomingMessage {
    statusCode?: number;
    headers: Record<string, string | string[] | undefined>;
    on(event: "data", listener: (chunk: Uint8Array) => void): this;
    on(event: "end", listener: () => void): this;
    on(event: "error", listener: (error: Error) => void): this;
  }
  interface ClientRequest {
    destroyed: boolean;
    reusedSocket: boolean;
    writableFinished: boolean;
    socket: Socket | null;
    end(body?: Uint8Array): this;
    destroy(): this;
    on(event: "socket", listener: (socket: Socket) => void): this;
    on(event: "response", listener: (reply: IncomingMessage) => void): this;
    on(event: "error", listener: (error: Error) => void): this;
  }
  export class Agent {
    freeSockets: Record<string, Socket[]>;
    constructor(options: { keepAlive: boolean; maxFreeSockets: number });
    destroy(): void;
  }
  export function request(options: { hostname: string; port: string; agent: Agent; method: string; path: string; headers: Record<string, string> }): ClientRequest;
}

declare module "node:https" {
  import http from "node:http";

  export class Agent extends http.Agent {
    constructor(options: { keepAlive: boolean; maxFreeSockets: number; rejectUnauthorized: boolean; ca?: string; cert?: string; key?: string });
  }
  export const request: typeof http.request;
}

declare module "node:net" {
  export interface Socket {
    destroy(): this;
    once(event: "connect" | "secureConnect" | "close", listener: (value: unknown) => void): this;
  }
}

declare module "node:os" {
  export function uptime(): number;
}

declare module "node:path" {
  export function resolve(path: string): string;
}

declare module "node:process" {
  export const argv: string[];
  export const env: Record<string, string | undefined>;
  export function on(signal: "SIGTERM", listener: () => void): void;
}

declare module "node:tls" {
  export class TLSSocket {
    getProtocol(): string | null;
  }
  export function createSecureContext(options: { ca?: string; cert?: string; key?: string }): unknown;
}

declare module "node:util" {
  export function isDeepStrictEqual(a: unknown, b: unknown): boolean;
  export const types: {
    isMap(value: unknown): value is Map<string, unknown>;
    isPromise(value: unknown): value is Promise<unknown>;
    isUint8Array(value: unknown): value is Uint8Array;
  };
}
