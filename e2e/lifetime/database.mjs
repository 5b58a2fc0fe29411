/** The PostgreSQL server of a run, as its administrator and its users see it. */
import pg from 'pg';
import { runPostgresqlWithPasswords } from '../../libs/testing/dist/databases/index.js';

const INVALID_PASSWORD = '28P01';

export class Database {
  #server;

  static async start() {
    const database = new Database();
    database.#server = await runPostgresqlWithPasswords();
    return database;
  }

  get connectionUrl() {
    return `postgresql://{{username}}:{{password}}@127.0.0.1:${this.#server.port}/postgres?sslmode=disable`;
  }

  /** @param {string} sql */
  async run(sql, { username = 'coffer', password } = {}) {
    const client = new pg.Client({
      host: '127.0.0.1',
      port: this.#server.port,
      database: 'postgres',
      user: username,
      password,
    });
    try {
      await client.connect();
      await client.query(sql);
    } finally {
      await client.end();
    }
  }

  /** @param {{username: string, password: string}} credentials */
  async accepts(credentials) {
    try {
      await this.run('SELECT 1', credentials);
      return true;
    } catch (error) {
      if (error.code === INVALID_PASSWORD) return false;
      throw error;
    }
  }

  stop() {
    return this.#server.program.remove();
  }
}
