--liquibase formatted sql
--changeset harbor:1 dbms:h2
CREATE TABLE boat (name VARCHAR(100));
