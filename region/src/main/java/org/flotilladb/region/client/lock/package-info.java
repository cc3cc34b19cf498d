/** Resolves the locks that other transactions have left, raises schema fences, and lets the locks of FOR UPDATE protect their process. */
package org.flotilladb.region.client.lock;
