// The part of Express that the example uses, so that tsc can check it without a download.

declare module "express" {
  interface Application {
    get(path: string, handler: (request: unknown, response: { json(body: unknown): void }) => void): void;
    listen(port: number, host: string): { close(callback: (error?: Error) => void): void };
  }
  export default function express(): Application;
}
