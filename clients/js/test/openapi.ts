// This file is only compiled. It shows that a client that is generated from the server's openapi.json has usable types.

import createClient from "openapi-fetch";
import type { paths } from "./target/openapi.js";

const client = createClient<paths>();
const params = { path: { key: "invoice-17" } };

export const value: string | undefined = (await client.GET("/api/v1/get/{key}", { params })).data?.value;
export const code: string | undefined = (await client.GET("/api/v1/get/{key}", { params })).error?.error;

const put = await client.POST("/api/v1/put", { body: { key: "invoice-17", value: "paid" } });
export const sequence: number | undefined = put.data?.sequence_number;

const batch = await client.POST("/api/v1/batch", { body: { operations: [{ key: "invoice-17", value: "paid" }] } });
export const height: number | undefined = batch.data?.height;

const scan = await client.GET("/api/v1/scan", { params: { query: { prefix: "invoice", limit: 2 } } });
export const keys: string[] | undefined = scan.data?.entries.map((entry) => entry.key);

const history = await client.GET("/api/v1/history/{key}", { params });
export const kinds: ("put" | "delete")[] | undefined = history.data?.revisions.map((revision) => revision.kind);

const find = await client.GET("/api/v1/find", { params: { query: { where: "total > 100" } } });
export const found: string | null | undefined = find.data?.entries[0].value;

const state = await client.GET("/api/v1/state/scan", { params: { query: { prefix: "invoice", at_least: 2 } } });
export const next: string | null | undefined = state.data?.next;

export const note: string | undefined = (await client.GET("/api/v1/receipt/{key}", { params })).data?.checkpoint;
